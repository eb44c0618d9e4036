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
      - uses: OWNER/holdfast@main
        with:
          scenarios: nightly
