# The leader outlasts a failover: it has time to try several apiservers.
apiVersion: v1
kind: ConfigMap
metadata: { name: election, namespace: example }
data: { LEASE_DURATION_S: '30', RENEW_DEADLINE_S: '20', RETRY_PERIOD_S: '2' }
