// The parts of chapter 3 about operating and testing a running cluster, which holdfast covers with scenarios.
import { stepsOfChapter, commandAction } from '../row.ts';

const withGuardNote = (text: string): string =>
  `${text}. The guard on each master does this automatically (guard: on in the topology).`;

const CLUSTER_OPERATION_STEPS = stepsOfChapter('master节点集群的运维', [
  {
    id: 'kubelet-dead',
    seed: ['杀掉该节点keepalived', '重启该节点的kubelet进程，重启该节点keepalived'],
    on: 'masters',
    fate: 'not-run',
    note: withGuardNote('keepalived must stop while kubelet does not run'),
  },
  {
    id: 'network-lost',
    seed: ['杀掉该节点的keepalived', '重启该节点keepalived'],
    on: 'masters',
    fate: 'not-run',
    note: withGuardNote('keepalived must stop while the master cannot reach any other host'),
  },
  {
    id: 'host-dead',
    seed: ['重启该Node，并重启kubelet等进程，重启该节点keepalived'],
    on: 'masters',
    fate: 'not-run',
    note: 'Both units are enabled and start at boot (scenario power-off-vip-holder).',
  },
]);

const DELETE_REJECTED_PODS_COMMAND = `kubectl get pods -n holdfast --show-all | awk '$3 == "MatchNodeSelector" { print $1 }' |
  xargs -r kubectl delete pod -n holdfast`;

const AVAILABILITY_TEST_STEPS = stepsOfChapter('可用性测试', [
  {
    id: 'logapi-images',
    on: 'nodes',
    actions: [
      { kind: 'bring', from: 'logapi', to: '/root' },
      commandAction('cd ~\nfor tar in logapi/*.tar ; do\n  docker load -i $tar\ndone', { timeoutS: 300 }),
    ],
    note: "The bundle does not contain the document's log service. holdfast builds its own and copies it to the nodes.",
  },
  {
    id: 'logapi',
    seed: [
      '先用kubectl run命令部署，然后导出，yaml文件，改造一下，指定nodeSelector，然后删除deployment，再使用kubectl apply -f 命令重新部署',
    ],
    on: 'first master',
    fate: 'mended',
    actions: [
      { kind: 'write', path: '/root/logapi.yaml', file: 'logapi.yaml' },
      commandAction('cd ~\nkubectl apply -f logapi.yaml'),
    ],
    note: 'holdfast applies the manifest with its nodeSelector in one step.',
  },
  {
    id: 'probe-pods',
    on: 'first master',
    actions: [
      { kind: 'write', path: '/root/probe-pods.yaml', file: 'probe-pods.yaml' },
      commandAction('cd ~\nkubectl apply -f probe-pods.yaml'),
      commandAction(`${DELETE_REJECTED_PODS_COMMAND}\nkubectl get pods -n holdfast -o wide`, {
        expect: '{{podOnEachNode}}',
        repeated: true,
        timeoutS: 120,
      }),
    ],
    note: 'Idle pods from which holdfast requests services, as other pods do. A kubelet that has not heard of its new label refuses its pod, which v1.4 does not replace until it is deleted.',
  },
  {
    id: 'logapi-scale',
    seed: [
      'kubectl get pods -o wide',
      'kubectl scale deployment logapi --replicas=12',
      'kubectl get pods -o wide',
      'kubectl scale deployment logapi --replicas=3',
      'kubectl get pods -o wide',
    ],
    on: 'first master',
    fate: 'not-run',
    note: 'Covered by the scenario scale-logapi-while-master2-down.',
  },
  {
    id: 'logapi-greeting',
    seed: ['curl http://10.10.103.96:31070/api/log/greeting'],
    on: 'nodes',
    fate: 'not-run',
    note: 'Covered by the probes service-from-…, ten times per second, and for rolling updates by the scenario roll-logapi-while-master2-down.',
  },
]);

export const POST_INSTALL_STEPS = [...CLUSTER_OPERATION_STEPS, ...AVAILABILITY_TEST_STEPS];
