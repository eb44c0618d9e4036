// Applies Kubernetes' default for the imagePullPolicy of a container.
import { isPlaceholderValue } from '../placeholders.ts';

/** Without a policy, an image is pulled at each start if its tag is "latest", or if it has neither a tag nor a digest. */
export function pullsAtEachStart(image: string, policy: unknown): boolean {
  if (policy) return policy === 'Always';
  if (image === '' || isPlaceholderValue(image)) return false;
  const [name = '', digest] = image.split('@');
  const [, tag] = /:([^:/]+)$/.exec(name) ?? [];
  return tag === 'latest' || (tag === undefined && digest === undefined);
}
