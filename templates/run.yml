# The GitLab CI/CD component: `include: { component: <this repository>/run@<version> }`. See docs/ci.md.
# The runner runs as root on a machine (shell executor) or in a privileged container, because lab hosts are privileged containers.
# GitLab uploads a symbolic link as such, so paths name the files behind holdfast-reports/latest.
spec:
  inputs:
    name:
      { type: string, default: holdfast, description: Name of the job; each name has its own earlier runs }
    stage: { type: string, default: test }
    scenarios:
      {
        type: string,
        default: '',
        description: "Scenarios and suites to run; by default, the short job for the repository's lab.yaml",
      }
    kubernetes:
      type: string
      default: v1.34.3
      description: Kubernetes release, latest, or empty for the release in your kubeadm configuration; trends compare only runs of the same release
    arguments: { type: string, default: '', description: Further arguments of holdfast run }
    base:
      type: boolean
      default: true
      description: In a merge request, first apply the commit to a running lab of its base, if the topology has the key provision
    gate:
      type: boolean
      default: true
      description: Also fail if the run is worse than earlier runs, or than the baseline in your holdfast.yaml
    package:
      type: string
      description: Address to install holdfast from, such as git+https://github.com/OWNER/holdfast
    image:
      type: string
      default: node:26-bookworm
      description: Container image of the job, with Node; shell executors ignore it
---
'$[[ inputs.name ]]':
  stage: $[[ inputs.stage ]]
  image: $[[ inputs.image ]]
  # holdfast starts its own Docker Engine, and cannot use the service docker:dind that a pipeline may give all jobs.
  services: []
  timeout: 2h
  resource_group: holdfast
  variables:
    HOLDFAST_KUBERNETES: $[[ inputs.kubernetes ]]
    HOLDFAST_REPORTS: holdfast-reports
    ARGUMENTS: '$[[ inputs.scenarios ]] $[[ inputs.arguments ]]'
    # GitLab caches only what is in the project's folder.
    HOLDFAST_DOWNLOAD_CACHE: .holdfast-downloads
  cache:
    - { key: '$[[ inputs.name ]]-reports', paths: [holdfast-reports/], when: always }
    - { key: holdfast-downloads, paths: [.holdfast-downloads/], when: always }
  script:
    - case ${DOCKER_HOST:-} in tcp://docker:*) unset DOCKER_HOST DOCKER_TLS_VERIFY DOCKER_CERT_PATH ;; esac
    # If this run ends before it has a report, that of an earlier run must not be taken for it.
    - rm -f holdfast-reports/latest
    # The base is the first parent of a merged result, or else where the branch began. If it cannot be fetched and the run needs it,
    # holdfast refuses. Only the raw format has the parents in a shallow clone.
    - |
      base=${CI_MERGE_REQUEST_TARGET_BRANCH_SHA:-${CI_MERGE_REQUEST_DIFF_BASE_SHA:-}}
      if [ "$[[ inputs.base ]]" = true ] && [ -n "$base" ]; then
        parent=$(git log --first-parent --format=raw -n 20 2> /dev/null | grep -B 1 -x "parent ${CI_MERGE_REQUEST_SOURCE_BRANCH_SHA:-}" | sed -n '1s/^parent //p') || true
        base=${parent:-$base}
        git cat-file -e "$base" 2> /dev/null || git fetch --quiet --no-recurse-submodules --depth 1 origin "$base" || true
        export HOLDFAST_PULL_REQUEST_BASE=$base
      fi
    # Understands quotes, and runs nothing that the inputs contain.
    - |
      words=$(printf '%s\n' "$ARGUMENTS" | xargs -r printf '%s\n') || exit 3
      set --
      while IFS= read -r word; do [ -z "$word" ] || set -- "$@" "$word"; done << END
      $words
      END
    # The trend is checked even if a scenario failed, and either of the two fails the job.
    - |
      verdict=0
      npx --yes --package "$[[ inputs.package ]]" holdfast run "$@" || verdict=$?
      trend=0
      npx --yes --package "$[[ inputs.package ]]" holdfast trend --gate || trend=$?
      # The trend has stored what it needs of older runs.
      [ $trend -gt 2 ] || printf '%s\n' holdfast-reports/[0-9]*-*-* | head -n -31 | xargs -r rm -rf
      [ "$[[ inputs.gate ]]" = false ] || [ $trend = 0 ] || verdict=1
      exit $verdict
  after_script:
    # Earlier runs need only their results, for the trend.
    - find holdfast-reports -mindepth 2 -type f -not -path "holdfast-reports/$(readlink holdfast-reports/latest)/*" -not -name result.json -delete
  artifacts:
    when: always
    expire_in: 30 days
    paths: [holdfast-reports/index.html, holdfast-reports/proposed-baseline.yaml, holdfast-reports/latest/*]
    reports: { junit: holdfast-reports/latest/junit.xml }
