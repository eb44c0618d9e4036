# Builds a lab from this repository every night, and runs the suite "nightly" on it.
# Replace OWNER with the owner of the holdfast repository.
name: holdfast nightly
on:
  schedule: [{ cron: '17 2 * * *' }]
  workflow_dispatch:

jobs:
  nightly:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
      - run: sudo apt-get update && sudo apt-get install --yes ansible-core
      - run: ansible-playbook render.yml
      - uses: OWNER/holdfast@main
        with:
          scenarios: nightly
          arguments: --topology lab.yaml
          kubernetes: '' # the release in kubeadm's configuration
