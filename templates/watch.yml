# The GitLab CI/CD component: `include: { component: <this repository>/watch@<version> }`. See docs/ci.md.
# GitLab uploads a symbolic link as such, so paths name the files behind holdfast-reports/latest.
spec:
  inputs:
    stage: { type: string, default: deploy }
    commands:
      {
        type: string,
        description: 'Commands that change the cluster of the kubeconfig, such as ./upgrade.sh',
      }
    arguments: { type: string, default: '', description: Further arguments of holdfast watch }
    package:
      type: string
      description: Address to install holdfast from, such as git+https://github.com/OWNER/holdfast
    image:
      type: string
      default: node:26-bookworm
      description: Container image of the job, with Node and what the commands need
---
holdfast-watch:
  stage: $[[ inputs.stage ]]
  image: $[[ inputs.image ]]
  variables:
    HOLDFAST_REPORTS: holdfast-reports
    COMMANDS: { value: '$[[ inputs.commands ]]', expand: false }
    ARGUMENTS: '$[[ inputs.arguments ]]'
  script:
    # Understands quotes, and runs nothing that the inputs contain.
    - |
      words=$(printf '%s\n' "$ARGUMENTS" | xargs -r printf '%s\n') || exit 3
      set --
      while IFS= read -r word; do [ -z "$word" ] || set -- "$@" "$word"; done << END
      $words
      END
    - npx --yes --package "$[[ inputs.package ]]" holdfast watch "$@" -- sh -ec "$COMMANDS"
  artifacts:
    when: always
    expire_in: 30 days
    paths: [holdfast-reports/latest/*]
    reports: { junit: holdfast-reports/latest/junit.xml }
