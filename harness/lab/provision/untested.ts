// Asks the hosts what the lab had to change, and which of its images stood in for another version.
import type { LabStepContext } from '../build/context.ts';

/**
 * The machine image lists each image that has the name of another version, with its own name and a phrase. The arguments are the images in
 * use. An image that the commands have pulled has taken the name over.
 */
const PRINT_UNTESTED_SCRIPT = `cat /etc/holdfast/changes 2> /dev/null
[ -s /opt/holdfast/substitutes ] && images=$(ctr --namespace k8s.io images ls 2> /dev/null) || exit 0
digest() { echo "$images" | awk -v name="$1" '$1 == name { print $3 }'; }
while read -r name own phrase; do
  case " $* " in *" $name "*) [ "$(digest "$name")" != "$(digest "$own")" ] || echo "$phrase" ;; esac
done < /opt/holdfast/substitutes`;

/** @param images those that the cluster's pods use */
export async function readUntested(
  { lab, signal }: Pick<LabStepContext, 'lab' | 'signal'>,
  images: readonly string[],
): Promise<readonly string[]> {
  const argv = ['sh', '-c', PRINT_UNTESTED_SCRIPT, 'sh', ...new Set(images)];
  const answers = await Promise.all(lab.hosts.map((host) => host.run(argv, { signal })));
  return [...new Set(answers.flatMap(({ stdout }) => stdout.split('\n')).filter(Boolean))].sort();
}
