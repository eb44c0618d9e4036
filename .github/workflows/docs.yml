# Publishes the documentation on GitHub Pages.
name: docs
on:
  push: { branches: [main] }
permissions: { contents: read, pages: write, id-token: write }

jobs:
  docs:
    runs-on: ubuntu-24.04
    environment: github-pages
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
      - uses: actions/configure-pages@v5
        id: pages
      - run: npm run docs
        env: { DOCS_BASE: '${{ steps.pages.outputs.base_path }}/' }
      - uses: actions/upload-pages-artifact@v3
        with: { path: docs/.vitepress/dist }
      - uses: actions/deploy-pages@v4
