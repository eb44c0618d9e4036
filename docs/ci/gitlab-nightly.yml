# Builds a lab from this repository. The short job runs for each merge request, the suite "nightly" every night.
# Copy this file to .gitlab-ci.yml, and create a pipeline schedule.
# Replace GROUP with the group of the holdfast repository on your GitLab server, and OWNER with its owner on GitHub.
include:
  - component: $CI_SERVER_FQDN/GROUP/holdfast/run@main
    inputs:
      name: holdfast-short
      gate: false
      package: git+https://github.com/OWNER/holdfast
  - component: $CI_SERVER_FQDN/GROUP/holdfast/run@main
    inputs:
      scenarios: nightly
      package: git+https://github.com/OWNER/holdfast

holdfast-short:
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"

holdfast:
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule"
