// This fault deletes the data of an etcd member. The undo must not simply restart the member, because the member has lost its Raft votes
// and log.
//
// With three or more members, the others still have quorum. The undo removes the member first and then adds it again. In the opposite
// order, the cluster would have one more member, and two members would be down (etcd.io, "Runtime reconfiguration", "Replace a failed
// machine").
//
// With two members, the survivor has no quorum, so members can be neither removed nor added. But every commit and every election needed
// both members, so the survivor has all committed entries. The empty member can therefore safely rejoin under its old identity: the
// survivor has the longer log, becomes the leader and replicates everything.
//
// The data and units of the other members are never touched.
import { setTimeout as sleep } from 'node:timers/promises';
import { type Description, type HostPlan, hostsWithRole } from '../../domain/description.ts';
import { etcdEndpoint } from '../../domain/etcd-shell.ts';
import { missingRequirement, supervisorOf } from '../../domain/facts.ts';
import type { RunResult } from '../../hosts/host.ts';
import type { Evidence } from '../../record/events.ts';
import { type FaultCall, type FaultPlan, type HostFaultScripts, checkEachTarget } from '../fault.ts';
import {
  buildProcessScripts,
  printPidsCommand,
  sendSignalCommand,
  startUnitScript,
} from '../process/processes.ts';
import { defineHostFault } from '../undo/on-host.ts';
import { UNDO_FOLDER, durableWriteCommand } from '../undo/undo-script.ts';
import { checkDataGone, corruptDataScripts } from './etcd-data-gone.ts';
import { catchUpScript, keepProgramsScript, replaceMemberScript } from './replace-member.ts';

const ETCD_DROP_IN_FOLDER = '/etc/systemd/system/etcd.service.d';
/** curl's exit codes for a refused connection and for a timeout. With TLS, any other error comes from a member that listens. */
const CURL_UNREACHABLE_CODES = [7, 28];

export const etcdDataLost = defineHostFault({
  name: 'etcd-data-lost',
  summary:
    'Kills an etcd member and deletes its data. Healing replaces it without touching the other members.',
  parameters: {
    forGood: {
      summary: 'the data stays lost, also that of all members; a fault with a repair sets this',
      default: false,
    },
  },
  effect: ({ targets, params }) => ({
    processesDown: targets.map((host) => ({ host, process: 'etcd', how: 'killed' })),
    ...(params['forGood'] === true && { isForGood: true }),
  }),
  unavailable: (call) => Promise.resolve(whyMemberIsIrreplaceable(call)),
  scripts: (plan) =>
    plan.targets.map((target) => {
      if (plan.params['forGood'] === true)
        return corruptDataScripts(plan, target, memberFolder(plan, target));
      return supervisorOf('etcd', plan.topology, target) === 'static-pod'
        ? staticPodScripts(plan, target)
        : unitScripts(plan, target);
    }),
  evidence: (call) =>
    call.params['forGood'] === true
      ? checkEachTarget((_, target) => checkDataGone(call, target, memberFolder(call, target)))(call)
      : checkEachTarget(checkNoEtcdProcessOrData, checkEtcdUnreachable)(call),

  remains: (call) =>
    call.params['forGood'] === true ? Promise.resolve([]) : checkEachTarget(checkNoEtcdProcessOrData)(call),
});

function memberFolder({ topology }: FaultPlan, target: string): string {
  return dataLossPaths(etcdHostPlan(topology, target), '').member;
}

function whyMemberIsIrreplaceable({ topology, targets, params }: FaultPlan): string | undefined {
  // Replacing a member needs either holdfast's unit or a static pod.
  const unmetRequirement = missingRequirement(topology, ['own build']);
  if (unmetRequirement !== undefined)
    return `${unmetRequirement}; an etcd member without its data could not be replaced`;
  const members = hostsWithRole(topology, 'etcd');
  const nonMember = targets.find((target) => !members.some(({ name }) => name === target));
  if (nonMember !== undefined) return `${nonMember} does not run etcd`;
  if (params['forGood'] === true) return undefined;
  if (members.length < 2) return 'etcd has only one member; without its data the cluster would be lost';
  return targets.length > 1
    ? `only one etcd member can lose its data at a time; losing ${targets.length} could destroy committed entries for good`
    : undefined;
}

function unitScripts(
  { topology, id }: FaultPlan & { readonly id: string },
  target: string,
): HostFaultScripts {
  const plan = etcdHostPlan(topology, target);
  const { member, lost, dropIn, environment } = dataLossPaths(plan, id);
  return {
    host: target,
    // A systemd condition keeps etcd down, even across a reboot, because etcd would found a new cluster if it started without data. The
    // files for rejoining are written now, because the disk may be full when the undo runs.
    inject: `[ -d ${member} ] || { echo "no data of etcd in ${member}" >&2; exit 1; }
command -v etcdctl > /dev/null || { echo "no etcdctl, without which the member could not be replaced" >&2; exit 1; }
mkdir -p ${ETCD_DROP_IN_FOLDER}
printf 'ETCD_INITIAL_CLUSTER_STATE="existing"\\n' | ${durableWriteCommand(environment)}
printf '[Service]\\nEnvironmentFile=-${environment}\\nExecStartPost=-+/bin/sh -c "rm -f ${dropIn} ${environment}; systemctl daemon-reload"\\n' | ${durableWriteCommand(`${dropIn}.next`)}
printf '[Unit]\\nConditionPathExists=!${lost}\\n' | ${durableWriteCommand(dropIn)}
systemctl daemon-reload
${durableWriteCommand(lost)} < /dev/null
systemctl kill --kill-who=all --signal=KILL etcd
for tenth in $(seq 100); do { ${printPidsCommand('etcd', topology)}; } 2> /dev/null | grep -q . || break; sleep 0.1; done
mv ${member} ${member}.${id}
rm -rf ${member}.${id}`,
    undo: `rm -rf ${member}.${id} || true
if [ -e ${lost} ] && [ ! -e ${member} ]; then
${rejoinMemberScript(topology, plan, id)}
else
  if [ -e ${dropIn}.next ] || [ -e ${member} ]; then rm -f ${lost} ${dropIn} ${dropIn}.next ${environment}; fi
  systemctl daemon-reload || true
  ${startUnitScript('etcd').replaceAll('\n', '\n  ')}
fi`,
  };
}

/** Returns an idempotent shell script that makes a host without etcd data a member again. */
function rejoinMemberScript(topology: Description, plan: HostPlan, id: string): string {
  const { lost, dropIn } = dataLossPaths(plan, id);
  return `${replaceMemberScript(topology, plan)}
[ ! -e ${dropIn}.next ] || mv ${dropIn}.next ${dropIn}
systemctl daemon-reload
rm -f ${lost}
${startUnitScript('etcd')}`;
}

/** Without its manifest, kubelet keeps the pod down, even across a reboot. */
function staticPodScripts(plan: FaultPlan & { readonly id: string }, target: string): HostFaultScripts {
  const { topology, id } = plan;
  const host = etcdHostPlan(topology, target);
  const { member, lost } = dataLossPaths(host, id);
  const flags = `${UNDO_FOLDER}/${id}.flags`;
  const programs = `${UNDO_FOLDER}/${id}.programs`;
  const shell = buildProcessScripts({ ...plan, params: { process: 'etcd' } }, target);
  return {
    host: target,
    ready: shell.ready,
    inject: `[ -d ${member} ] || { echo "no data of etcd in ${member}" >&2; exit 1; }
${shell.recordPids}
${keepProgramsScript(programs, `$(head -n 1 ${shell.file})`)}
tr '\\0' '\\n' < /proc/$(head -n 1 ${shell.file})/cmdline | tail -n +2 | ${durableWriteCommand(flags)}
${shell.hideManifest}
${sendSignalCommand('KILL', shell)}
for tenth in $(seq 100); do { ${shell.pids}; } 2> /dev/null | grep -q . || break; sleep 0.1; done
${durableWriteCommand(lost)} < /dev/null
mv ${member} ${member}.${id}
rm -rf ${member}.${id}`,
    undo: `rm -rf ${member}.${id} || true
PATH=$PATH:${programs}
if [ -e ${lost} ]; then
if [ ! -e ${member} ]; then
${replaceMemberScript(topology, host) || ':'}
fi
${catchUpScript(topology, host, flags)}
fi
rm -rf ${lost} ${flags} ${flags}.log ${programs}
${shell.restoreManifest}
${shell.deletePidFile}`,
  };
}

function etcdHostPlan(topology: Description, target: string): HostPlan {
  const plan = topology.hosts.find(({ name }) => name === target);
  if (plan?.etcdDataDir === undefined) throw new Error(`${target} does not run etcd`);
  return plan;
}

function dataLossPaths(
  { etcdDataDir = '' }: HostPlan,
  id: string,
): Readonly<Record<'member' | 'lost' | 'dropIn' | 'environment', string>> {
  return {
    member: `${etcdDataDir}/member`,
    lost: `${UNDO_FOLDER}/${id}.lost`,
    dropIn: `${ETCD_DROP_IN_FOLDER}/holdfast-${id}.conf`,
    environment: `${UNDO_FOLDER}/${id}.environment`,
  };
}

async function checkNoEtcdProcessOrData({ testbed, topology }: FaultCall, target: string): Promise<Evidence> {
  const { etcdDataDir = '' } = etcdHostPlan(topology, target);
  const script = `{ ${printPidsCommand('etcd', topology)}; } 2> /dev/null | wc -l; ls -A ${etcdDataDir} | wc -l`;
  const { stdout } = await testbed.host(target).run(['sh', '-c', script], { timeoutMs: 10_000 });
  const [processes = NaN, files = NaN] = stdout.trim().split('\n').map(Number);
  return {
    witness: `kernel of ${target}`,
    holds: processes === 0 && files === 0,
    detail: `${processes} etcd processes, ${files} files in ${etcdDataDir}`,
  };
}

const SOCKET_CLOSE_MS = 300;

async function checkEtcdUnreachable({ testbed, topology }: FaultCall, target: string): Promise<Evidence> {
  const url = `${etcdEndpoint(topology, etcdHostPlan(topology, target))}/health`;
  const ask = (): Promise<RunResult> =>
    testbed.observer.run(['curl', '-sk', '-m', '2', url], {
      acceptExitCodes: [0, 7, 16, 28, 35, 52, 55, 56],
      timeoutMs: 5_000,
    });
  const first = await ask();
  // A killed etcd resets the connections that the kernel accepted before it closed the socket. That looks like a refused TLS handshake.
  const isUnclear = first.exitCode !== 0 && !CURL_UNREACHABLE_CODES.includes(first.exitCode);
  const { exitCode } = isUnclear ? await sleep(SOCKET_CLOSE_MS).then(ask) : first;
  const holds = topology.cluster.etcd.tls ? CURL_UNREACHABLE_CODES.includes(exitCode) : exitCode !== 0;
  return {
    witness: 'request from the observer',
    holds,
    detail: `${url} ${holds ? `does not answer (curl ${exitCode})` : 'answers'}`,
  };
}
