# One request to a lost apiserver costs the leader its Lease.
apiVersion: v1
kind: ConfigMap
metadata: { name: election, namespace: example }
data: { LEASE_DURATION_S: '4', RENEW_DEADLINE_S: '2', RETRY_PERIOD_S: '0.5' }
