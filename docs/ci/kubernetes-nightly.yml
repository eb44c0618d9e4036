# Runs the suite "nightly" every night, in four pods at the same time.
# 1. Push the container image to your registry (docs/release.md), and replace REGISTRY.
# 2. Create the PersistentVolumeClaim holdfast-reports, and apply this file.
# 3. Each night has its own folder in the volume. To get one report of a night, run: holdfast merge-reports /reports/<name of the Job>
apiVersion: batch/v1
kind: CronJob
metadata: { name: holdfast }
spec:
  schedule: '17 2 * * *'
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      completionMode: Indexed
      completions: 4
      parallelism: 4
      backoffLimitPerIndex: 0 # a failed shard is not retried, and does not stop the others
      template:
        spec:
          restartPolicy: Never
          terminationGracePeriodSeconds: 600 # if the Job is deleted, holdfast heals and removes its cluster first
          containers:
            - name: holdfast
              image: REGISTRY/holdfast
              securityContext: { privileged: true }
              resources: { requests: { cpu: 2, memory: 6Gi } }
              command: [tini, -s, --, sh, -c]
              args:
                - >-
                  exec entrypoint run nightly
                  --shard "$((JOB_COMPLETION_INDEX+1))/4" --reports "/reports/$JOB_NAME/$JOB_COMPLETION_INDEX"
              env:
                - { name: HOLDFAST_KUBERNETES, value: v1.34.3 }
                - name: JOB_NAME
                  valueFrom: { fieldRef: { fieldPath: "metadata.labels['batch.kubernetes.io/job-name']" } }
              volumeMounts:
                - { name: reports, mountPath: /reports }
                - { name: docker, mountPath: /var/lib/docker }
          volumes:
            - { name: reports, persistentVolumeClaim: { claimName: holdfast-reports } } # ReadWriteMany, because the pods run on several nodes
            - { name: docker, emptyDir: {} }
