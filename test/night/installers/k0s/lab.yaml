os: debian:13
hosts:
  - { name: cp-1, address: 10.61.0.11 }
  - { name: cp-2, address: 10.61.0.12 }
  - { name: cp-3, address: 10.61.0.13 }
  - { name: worker-1, address: 10.61.0.21 }
  - { name: worker-2, address: 10.61.0.22 }
provision: [bash install.sh]
