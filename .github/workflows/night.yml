# All tests, every night and before each release. See CONTRIBUTING.md, "Tests".
name: night
on:
  schedule: [{ cron: '17 1 * * *' }]
  workflow_dispatch:
  workflow_call:
permissions: { contents: read }

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 20 }
      - run: sudo --preserve-env env "PATH=$PATH" .ci/run
      - if: failure()
        run: sudo chmod -R a+rX reports
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test
          path: |
            reports/tests/**/*.log
            reports/tests/**/*.jsonl

  macos:
    runs-on: macos-15
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 22 }
      - run: npm ci
      - run: npx vitest run test/unit/macos.test.ts test/unit/watch.test.ts harness/hosts/leases.test.ts

  night:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix: { shard: [1, 2, 3, 4, 5, 6, 7, 8] }
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 22 }
      - run: sudo --preserve-env env "PATH=$PATH" npm run test:night -- --shard ${{ matrix.shard }}/8
      - if: failure()
        run: sudo chmod -R a+rX reports
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: night-${{ matrix.shard }}
          path: |
            reports/tests/**/*.log
            reports/tests/**/*.jsonl
