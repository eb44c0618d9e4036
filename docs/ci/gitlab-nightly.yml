# Runs the suite nightly. Copy to .gitlab-ci.yml, replace GROUP and OWNER with those of the holdfast repository, and create a pipeline schedule.
include:
  - component: $CI_SERVER_FQDN/GROUP/holdfast/run@main
    inputs: { scenarios: nightly, kubernetes: v1.34.3, package: 'git+https://github.com/OWNER/holdfast' }
