# Publishes the version in package.json. See CONTRIBUTING.md, "Releases".
name: release
on: workflow_dispatch
permissions: { contents: write, id-token: write, packages: write }

jobs:
  night:
    uses: ./.github/workflows/night.yml
    with: { all: true }
    permissions: { contents: read }

  release:
    needs: night
    runs-on: ubuntu-24.04
    env: { GH_TOKEN: '${{ github.token }}' }
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 26, registry-url: 'https://registry.npmjs.org' }
      - name: Check the version and the changelog
        run: |
          version=$(node -p 'require("./package.json").version')
          [ -z "$(git ls-remote origin "refs/tags/v$version")" ] || { echo "v$version is released already"; exit 1; }
          sed "1,/^## $version\$/d; /^## /,\$d" CHANGELOG.md > "$RUNNER_TEMP/notes.md"
          grep --quiet . "$RUNNER_TEMP/notes.md" || { echo "CHANGELOG.md has no section $version"; exit 1; }
          echo "VERSION=$version" >> "$GITHUB_ENV"
          echo "IMAGE=ghcr.io/${GITHUB_REPOSITORY,,}" >> "$GITHUB_ENV"
      - run: npm ci
      # First, because the package contains their digests: docs/release.md. v1.34.3 is used where dl.k8s.io cannot be reached.
      - name: Publish the host images
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          for version in latest v1.34.3; do
            node bin/holdfast.mjs images push "$IMAGE" --kubernetes "$version" --json
          done | jq --slurp --compact-output '.[0] * .[1]' > "$RUNNER_TEMP/images.json"
          npm pkg set --json hostImages="$(cat "$RUNNER_TEMP/images.json")"
      # Before the container image, because npm never accepts a version twice. If a later step fails, the workflow can be started again.
      - name: Publish the npm package
        env: { NODE_AUTH_TOKEN: '${{ secrets.NPM_TOKEN }}' }
        run: |
          # npm compares the repository with the one that the provenance names.
          npm pkg delete private
          npm pkg set repository.type=git repository.url="git+https://github.com/$GITHUB_REPOSITORY.git"
          npm view "holdfast@$VERSION" version || npm publish --provenance --access public
      - name: Publish the container image
        run: |
          image/build.sh "$IMAGE:$VERSION" --tag "$IMAGE:latest"
          docker run --rm "$IMAGE:$VERSION" --version
          docker push --all-tags "$IMAGE"
      - name: Tag the commit
        run: gh release create "v$VERSION" --target "$GITHUB_SHA" --notes-file "$RUNNER_TEMP/notes.md"
