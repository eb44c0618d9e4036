# Runs the suite "nightly" on four machines at the same time, and merges their reports.
# Copy this file to .gitlab-ci.yml, replace OWNER with the owner of the holdfast repository, and create a pipeline schedule.
default:
  image: node:26-bookworm
shards:
  parallel: 4
  timeout: 2h
  script:
    - npx --yes --package git+https://github.com/OWNER/holdfast holdfast run nightly --kubernetes v1.34.3 --shard "$CI_NODE_INDEX/$CI_NODE_TOTAL" --reports "shards/$CI_NODE_INDEX"
  artifacts: { when: always, paths: [shards/] }
report:
  needs: [shards]
  when: always
  script:
    - npx --yes --package git+https://github.com/OWNER/holdfast holdfast merge-reports shards
  artifacts:
    when: always
    paths: [reports/latest/*] # GitLab uploads latest/ as a symbolic link without its files
    reports: { junit: reports/latest/junit.xml }
