hypothesis: A recovery can begin by stopping etcd on all members.
faults:
  - fault: power-off
    target: [cp-2, cp-3]
    repair: ['ansible-playbook -i cp-1,cp-2,cp-3 ops/drain-members.yml']
