# The GitLab CI/CD component: `include: { component: <this repository>/lint@<version> }`. See docs/ci.md.
spec:
  inputs:
    stage: { type: string, default: test }
    arguments:
      type: string
      description: What to check, such as --context prod with the job's kubeconfig, or files and folders
    package:
      type: string
      description: Address to install holdfast from, such as git+https://github.com/OWNER/holdfast
    image:
      type: string
      default: node:26-bookworm
      description: Container image of the job, with Node
---
holdfast-lint:
  stage: $[[ inputs.stage ]]
  image: $[[ inputs.image ]]
  variables:
    ARGUMENTS: '$[[ inputs.arguments ]]'
  script:
    # Understands quotes, and runs nothing that the inputs contain.
    - |
      words=$(printf '%s\n' "$ARGUMENTS" | xargs -r printf '%s\n') || exit 3
      set --
      while IFS= read -r word; do [ -z "$word" ] || set -- "$@" "$word"; done << END
      $words
      END
    - npx --yes --package "$[[ inputs.package ]]" holdfast lint --junit holdfast-reports/lint.xml "$@"
  artifacts:
    when: always
    expire_in: 30 days
    reports: { junit: holdfast-reports/lint.xml }
