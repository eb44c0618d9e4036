# Runs the suite "nightly" every night, on four machines at the same time, and merges their reports.
# Copy this file to .github/workflows, and replace OWNER with the owner of the holdfast repository.
name: holdfast on four machines
on:
  schedule: [{ cron: '17 2 * * *' }]
  workflow_dispatch:

jobs:
  shards:
    runs-on: ubuntu-24.04
    strategy:
      fail-fast: false
      matrix: { shard: [1, 2, 3, 4] }
    steps:
      - uses: OWNER/holdfast@main
        with:
          scenarios: nightly
          kubernetes: v1.34.3
          arguments: --shard ${{ matrix.shard }}/4
          artifact: holdfast-shard-${{ matrix.shard }}
          gate: false
  report:
    needs: shards
    if: ${{ !cancelled() }}
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
        with: { repository: OWNER/holdfast, path: holdfast }
      - uses: actions/download-artifact@v4
        with: { pattern: holdfast-shard-*, path: shards }
      - run: node holdfast/bin/holdfast.mjs merge-reports shards
      - if: always()
        uses: actions/upload-artifact@v4
        with: { name: holdfast-report, path: reports/latest/ }
