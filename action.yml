# The GitHub Action: `uses: <this repository>@<version>`. See docs/ci.md.
name: holdfast
description: Checks a Kubernetes control plane, watches your upgrade, or breaks it on purpose, and reports what clients saw.
branding: { icon: anchor, color: blue }

inputs:
  scenarios:
    description: Scenarios and suites to run. By default, the short job for the repository's lab.yaml.
    default: ''
  kubernetes:
    description: Kubernetes release, such as v1.36.2 or latest, or empty for the release in your kubeadm configuration. Trends compare only runs of the same release.
    default: v1.34.3
  watch:
    description: Commands that change a cluster, such as ./upgrade.sh. holdfast measures it meanwhile, with the job's kubeconfig, instead of running scenarios.
    default: ''
  lint:
    description: What to check instead of running scenarios, such as --context prod with the job's kubeconfig, or files and folders
    default: ''
  arguments:
    description: Further arguments of holdfast run, watch or lint
    default: ''
  base:
    description: In a pull request, first apply the commit to a running lab of its base, if the topology has the key provision
    default: 'true'
  artifact:
    description: Name of the artifact with the reports. If the workflow already has such an artifact, the name gets a suffix.
    default: holdfast-report
  gate:
    description: Also fail if the run is worse than earlier runs, or than the baseline in your holdfast.yaml
    default: 'true'

outputs:
  report:
    description: Folder with the reports of the run
    value: ${{ steps.run.outputs.report || steps.watch.outputs.report || steps.lint.outputs.report }}

runs:
  using: composite
  steps:
    - uses: actions/setup-node@v4
      with: { node-version: 26 }
    - id: setup
      shell: bash
      run: |
        mkdir -p "$RUNNER_TEMP/holdfast-bin"
        ln -sf "$GITHUB_ACTION_PATH/bin/holdfast.mjs" "$RUNNER_TEMP/holdfast-bin/holdfast"
        echo "$RUNNER_TEMP/holdfast-bin" >> "$GITHUB_PATH"
        # Tells this use of the action from others in the same workflow.
        echo "use=$(od -An -N4 -tx4 /dev/urandom | tr -d ' ')" >> "$GITHUB_OUTPUT"
    - id: lint
      if: ${{ inputs.lint != '' }}
      shell: bash
      env:
        ARGUMENTS: ${{ inputs.lint }} ${{ inputs.watch == '' && inputs.arguments || '' }}
      run: |
        echo "report=holdfast-reports" >> "$GITHUB_OUTPUT"
        # Understands quotes, refuses one that is not closed, and runs nothing that the inputs contain.
        xargs true <<< "$ARGUMENTS" > /dev/null || exit 3
        readarray -d '' -t arguments < <(xargs --no-run-if-empty printf '%s\0' <<< "$ARGUMENTS")
        node "$GITHUB_ACTION_PATH/bin/holdfast.mjs" lint --junit holdfast-reports/lint.xml "${arguments[@]}"
    - id: watch
      if: ${{ inputs.watch != '' }}
      shell: bash
      env:
        COMMANDS: ${{ inputs.watch }}
        ARGUMENTS: ${{ inputs.arguments }}
      run: |
        echo "report=holdfast-reports/latest" >> "$GITHUB_OUTPUT"
        # Understands quotes, refuses one that is not closed, and runs nothing that the inputs contain.
        xargs true <<< "$ARGUMENTS" > /dev/null || exit 3
        readarray -d '' -t arguments < <(xargs --no-run-if-empty printf '%s\0' <<< "$ARGUMENTS")
        node "$GITHUB_ACTION_PATH/bin/holdfast.mjs" watch --reports holdfast-reports "${arguments[@]}" -- bash -eo pipefail -c "$COMMANDS"
    - id: prepare
      if: ${{ inputs.watch == '' && inputs.lint == '' }}
      shell: bash
      env:
        KUBERNETES: ${{ inputs.kubernetes }}
        ARGUMENTS: ${{ inputs.arguments }}
      run: |
        # Installs the npm packages as this user. Files of root in the npm cache would break later steps of the job.
        node "$GITHUB_ACTION_PATH/bin/holdfast.mjs" --version
        # The release may come from the user's files, or be "latest". So this is only the beginning of the cache key, and the tags of the
        # images complete it after the run. Shards share their images.
        job=$(sed -E 's/--shard[ =][^ ]+//' <<< "$ARGUMENTS" | sha256sum)
        echo "images=holdfast-images/${KUBERNETES//[^A-Za-z0-9.]/-}/${job:0:8}/" >> "$GITHUB_OUTPUT"
        echo "downloads=holdfast-downloads/${job:0:8}/" >> "$GITHUB_OUTPUT"
    - uses: actions/cache/restore@v4
      id: downloads
      if: ${{ inputs.watch == '' && inputs.lint == '' }}
      with:
        path: ${{ runner.temp }}/holdfast-downloads
        key: ${{ steps.prepare.outputs.downloads }}none
        restore-keys: ${{ steps.prepare.outputs.downloads }}
    - uses: actions/cache/restore@v4
      id: images
      if: ${{ inputs.watch == '' && inputs.lint == '' }}
      with:
        path: ${{ runner.temp }}/holdfast-images.tar
        key: ${{ steps.prepare.outputs.images }}none
        restore-keys: ${{ steps.prepare.outputs.images }}
    - uses: actions/cache/restore@v4
      id: reports
      if: ${{ inputs.watch == '' && inputs.lint == '' }}
      with:
        path: holdfast-reports
        key: holdfast-reports/${{ inputs.artifact }}/${{ github.job }}-${{ strategy.job-index }}/${{ github.run_id }}-${{ steps.setup.outputs.use }}
        restore-keys: |
          holdfast-reports/${{ inputs.artifact }}/${{ github.job }}-${{ strategy.job-index }}/
          holdfast-reports/${{ inputs.artifact }}/
    - id: run
      if: ${{ inputs.watch == '' && inputs.lint == '' }}
      shell: bash
      env:
        IMAGES: ${{ runner.temp }}/holdfast-images.tar
        HOLDFAST_DOWNLOAD_CACHE: ${{ runner.temp }}/holdfast-downloads
        HOLDFAST_KUBERNETES: ${{ inputs.kubernetes }}
        HAS_BASE: ${{ inputs.base }}
        BASE: ${{ github.event.pull_request.base.sha }}
        PULL_REQUEST_HEAD: ${{ github.event.pull_request.head.sha }}
        ARGUMENTS: ${{ inputs.scenarios }} ${{ inputs.arguments }}
      run: |
        if [ "$HAS_BASE" = true ] && [ -n "$BASE" ]; then
          # The event's base can be older than the first parent of the merge commit. Only the raw format has the parents in a shallow clone.
          base=$(git log --first-parent --format=raw -n 20 2> /dev/null | grep -B 1 -x "parent $PULL_REQUEST_HEAD" | sed -n '1s/^parent //p') || true
          if [ -z "$base" ]; then
            # The job has checked out the branch itself, so the base is where that branch began.
            history=; [ "$(git rev-parse --is-shallow-repository 2> /dev/null)" != true ] || history=--unshallow
            git merge-base HEAD "$BASE" > /dev/null 2>&1 || git fetch --quiet --no-recurse-submodules $history origin "$BASE" "$PULL_REQUEST_HEAD" || true
            base=$(git merge-base HEAD "$BASE" 2> /dev/null) || base=$BASE...HEAD
          fi
          # If the base cannot be fetched and the run needs it, holdfast refuses.
          git cat-file -e "$base" 2> /dev/null || git fetch --quiet --no-recurse-submodules --depth 1 origin "$base" || true
          export HOLDFAST_PULL_REQUEST_BASE=$base
        fi
        [ ! -f "$IMAGES" ] || sudo docker load --quiet --input "$IMAGES"
        # If this run ends before it has a report, that of an earlier run must not be taken for it.
        rm -f holdfast-reports/latest
        echo "report=holdfast-reports/latest" >> "$GITHUB_OUTPUT"
        # Understands quotes, refuses one that is not closed, and runs nothing that the inputs contain.
        xargs true <<< "$ARGUMENTS" > /dev/null || exit 3
        readarray -d '' -t arguments < <(xargs --no-run-if-empty printf '%s\0' <<< "$ARGUMENTS")
        # The variables go through a pipe: sudo-rs keeps only those that are named, and sudo would log their values.
        restore='while IFS= read -r -d "" one; do [[ $one =~ ^(PATH|USER|LOGNAME)= ]] || export "$one" 2> /dev/null; done; exec "$@"'
        env -0 | sudo bash -c "$restore" bash "$(command -v node)" "$GITHUB_ACTION_PATH/bin/holdfast.mjs" run --reports holdfast-reports "${arguments[@]}"
    - id: pack
      if: ${{ always() && inputs.watch == '' && inputs.lint == '' }}
      shell: bash
      env:
        IMAGES: ${{ runner.temp }}/holdfast-images.tar
        KEY_PREFIX: ${{ steps.prepare.outputs.images }}
        RESTORED_KEY: ${{ steps.images.outputs.cache-matched-key }}
      run: |
        # Git LFS or a partial clone may have downloaded files of the base as root.
        ! repository=$(git rev-parse --git-common-dir 2> /dev/null) || sudo chown --recursive --from root "$(id -u)" "$repository"
        [ -d holdfast-reports ] || exit 0
        sudo chown --recursive "$(id -u)" holdfast-reports
        latest=$(readlink holdfast-reports/latest) || exit 0
        # Earlier runs need only their results, for the trend.
        find holdfast-reports -mindepth 2 -type f -not -path "holdfast-reports/$latest/*" -not -name result.json -delete
        # If the runner has no Docker Engine of its own, holdfast's has ended with the run.
        sudo docker version > /dev/null 2>&1 || exit 0
        # Docker lists the newest image of each name first. A tag is a digest of all that went into the image, such as the release.
        tags=$(sudo docker image ls --filter label=holdfast --filter dangling=false --format '{{.Repository}}:{{.Tag}}' |
          awk -F : '$1 !~ /^holdfast\/(saved|your)-host$/ && !seen[$1]++' | sort)
        # Saved disks and the image of the key `image` contain files of the checkout. holdfast lists the disks only if they may be cached.
        saved=holdfast-reports/latest/hosts/saved-disks.txt
        [ ! -f $saved ] || ! xargs sudo docker image inspect < $saved > /dev/null 2>&1 || tags="$tags $(cat $saved)"
        key=$KEY_PREFIX$(sha256sum <<< "$tags" | cut -c 1-16)
        [ -n "$tags" ] && [ "$key" != "$RESTORED_KEY" ] || exit 0
        sudo docker save --output "$IMAGES" $tags
        sudo chown "$(id -u)" "$IMAGES"
        echo "key=$key" >> "$GITHUB_OUTPUT"
    - id: pack-downloads
      if: ${{ always() && inputs.watch == '' && inputs.lint == '' }}
      shell: bash
      env:
        FOLDER: ${{ runner.temp }}/holdfast-downloads
        KEY_PREFIX: ${{ steps.prepare.outputs.downloads }}
        RESTORED_KEY: ${{ steps.downloads.outputs.cache-matched-key }}
      run: |
        [ -d "$FOLDER" ] || exit 0
        sudo chown --recursive "$(id -u)" "$FOLDER"
        # Files are named by their digests. Small ones, such as indexes, change too often to upload the cache for them.
        key=$KEY_PREFIX$(find "$FOLDER" -type f -size +1M -printf '%f\n' | sort | sha256sum | cut -c 1-16)
        [ "$key" = "$RESTORED_KEY" ] || echo "downloads-key=$key" >> "$GITHUB_OUTPUT"
    - if: ${{ always() && steps.pack-downloads.outputs.downloads-key }}
      uses: actions/cache/save@v4
      with:
        path: ${{ runner.temp }}/holdfast-downloads
        key: ${{ steps.pack-downloads.outputs.downloads-key }}
    - if: ${{ !cancelled() && inputs.watch == '' && inputs.lint == '' }}
      shell: bash
      env:
        GATE: ${{ inputs.gate }}
      run: |
        trend=0
        node "$GITHUB_ACTION_PATH/bin/holdfast.mjs" trend --reports holdfast-reports --gate || trend=$?
        # The trend has stored what it needs of older runs.
        [ $trend -gt 2 ] || printf '%s\n' holdfast-reports/[0-9]*-*-* | head -n -31 | xargs -r rm -rf
        [ "$GATE" != true ] || exit $trend
    - if: ${{ always() && steps.pack.outputs.key }}
      uses: actions/cache/save@v4
      with:
        path: ${{ runner.temp }}/holdfast-images.tar
        key: ${{ steps.pack.outputs.key }}
    - if: ${{ always() && steps.reports.outputs.cache-primary-key }}
      uses: actions/cache/save@v4
      with:
        path: holdfast-reports
        key: ${{ steps.reports.outputs.cache-primary-key }}
    - id: upload
      if: always()
      continue-on-error: true
      uses: actions/upload-artifact@v4
      with:
        name: ${{ inputs.artifact }}
        path: |
          holdfast-reports/index.html
          holdfast-reports/proposed-baseline.yaml
          holdfast-reports/lint.xml
          holdfast-reports/latest/
    # A workflow can have only one artifact of each name.
    - if: ${{ always() && steps.upload.outcome == 'failure' }}
      uses: actions/upload-artifact@v4
      with:
        name: ${{ inputs.artifact }}-${{ github.job }}-${{ steps.setup.outputs.use }}
        path: |
          holdfast-reports/index.html
          holdfast-reports/proposed-baseline.yaml
          holdfast-reports/lint.xml
          holdfast-reports/latest/
