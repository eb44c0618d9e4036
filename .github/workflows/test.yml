# What every change must pass. See CONTRIBUTING.md, "Tests".
name: test
on:
  pull_request:
  workflow_call:
permissions: { contents: read }

jobs:
  fast:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
      - run: npm run test:fast

  test:
    needs: fast
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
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
