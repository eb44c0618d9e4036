# Builds a lab from this repository and breaks it three times, for each pull request.
# Copy this file to .github/workflows/pull-request.yml, and replace OWNER with the owner of the holdfast repository.
# If you use Git LFS or submodules, give actions/checkout the inputs lfs: true and submodules: recursive.
name: holdfast short
on: pull_request

jobs:
  short:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: OWNER/holdfast@main
        with:
          artifact: holdfast-short
          gate: false
