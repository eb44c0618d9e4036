// Reads what decides the availability of k0s from its configuration: a k0s.yaml, or a k0sctl.yaml that contains one.
import { z } from 'zod';
import { LocatedYaml } from '../model/located-yaml.ts';

/** Keys without a value count as absent, as for k0s. Others than those listed are its own business. */
const mapping = <Shape extends z.core.$ZodLooseShape>(shape: Shape) =>
  z.object(shape, { error: 'a mapping' }).nullish();
const list = <Item extends z.ZodType>(item: Item) => z.array(item, { error: 'a list' }).nullish();
const text = z.string({ error: 'a text' });
const number = z.int({ error: 'a whole number' }).nullish();
const enabled = z.boolean({ error: 'true or false' }).nullish();

const vrrpInstance = z.object(
  {
    virtualIPs: list(text),
    virtualRouterID: number,
    advertIntervalSeconds: number,
    authPass: z.union([text, z.number()], { error: 'a text' }).nullish(),
    unicastSourceIP: text.nullish(),
    unicastPeers: list(text),
  },
  { error: 'a mapping' },
);

const spec = mapping({
  api: mapping({ externalAddress: text.nullish() }),
  storage: mapping({ type: text.nullish(), kine: mapping({ dataSource: text.nullish() }) }),
  network: mapping({
    nodeLocalLoadBalancing: mapping({ enabled }),
    controlPlaneLoadBalancing: mapping({
      enabled,
      keepalived: mapping({ vrrpInstances: list(vrrpInstance), virtualServers: list(z.unknown()) }),
    }),
  }),
});

const ofK0s = z.object({ spec });
const ofK0sctl = z.object({
  spec: mapping({
    hosts: list(mapping({ role: text.nullish() })),
    k0s: mapping({ config: mapping({ spec }) }),
  }),
});

export interface K0sConfig {
  readonly file: string;
  readonly spec: z.infer<typeof spec>;
  /** Only k0sctl lists them. */
  readonly controllers: number | undefined;
}

/** @returns undefined for any other file. @throws UsageError with the place of every invalid value */
export function parseK0sConfig(content: string, file: string): K0sConfig | undefined {
  const own = documentOf('k0s', content, file)?.parse(ofK0s);
  const cluster = documentOf('k0sctl', content, file)?.parse(ofK0sctl);
  if (!own && !cluster) return undefined;
  const { hosts, k0s } = cluster?.spec ?? {};
  const controllers = hosts?.filter((host) => host?.role !== 'worker').length;
  return { file, spec: (own ?? k0s?.config)?.spec, controllers };
}

function documentOf(program: 'k0s' | 'k0sctl', content: string, file: string): LocatedYaml | undefined {
  const apiVersion = new RegExp(`^apiVersion: *["']?${program}\\.k0sproject\\.io/`, 'm');
  const documents = content.split(/^(?=---)/m);
  const index = documents.findIndex((one) => apiVersion.test(one));
  if (index < 0) return undefined;
  // Those before it are blanked, so that line numbers stay.
  const before = documents.slice(0, index).join('').replaceAll(/[^\n]/g, '');
  const kind = { what: `configuration of ${program}`, hint: 'correct the value, or remove its key' };
  return new LocatedYaml(`${before}${documents[index] ?? ''}`, file, kind);
}
