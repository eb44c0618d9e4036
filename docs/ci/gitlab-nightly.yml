# Runs the suite "nightly". Copy this file to .gitlab-ci.yml, and create a pipeline schedule.
# Replace GROUP with the group of the holdfast repository on your GitLab server, and OWNER with its owner on GitHub.
include:
  - component: $CI_SERVER_FQDN/GROUP/holdfast/run@main
    inputs: { scenarios: nightly, kubernetes: v1.34.3, package: 'git+https://github.com/OWNER/holdfast' }
