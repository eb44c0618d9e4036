# Runs the suite nightly on four pods at the same time. Push the container image to your registry first (docs/container.md).
apiVersion: batch/v1
kind: Job
metadata: { name: holdfast }
spec:
  completionMode: Indexed
  completions: 4
  parallelism: 4
  backoffLimitPerIndex: 0 # a failed shard is not repeated and does not stop the others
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
              --shard "$((JOB_COMPLETION_INDEX+1))/4" --reports "/reports/$JOB_COMPLETION_INDEX"
          env: [{ name: HOLDFAST_KUBERNETES, value: v1.34.3 }]
          volumeMounts:
            - { name: reports, mountPath: /reports }
            - { name: docker, mountPath: /var/lib/docker }
      volumes:
        - { name: reports, persistentVolumeClaim: { claimName: holdfast-reports } } # ReadWriteMany, because the pods run on several nodes
        - { name: docker, emptyDir: {} }
