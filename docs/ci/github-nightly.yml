# Builds a lab from this repository every night, and runs the suite "nightly" on it.
# Copy this file to .github/workflows/nightly.yml, and replace OWNER with the owner of the holdfast repository.
# If you use Git LFS or submodules, give actions/checkout the inputs lfs: true and submodules: recursive.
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
