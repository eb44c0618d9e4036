apiVersion: v1
kind: Namespace
metadata: { name: example }
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: { name: operator, namespace: example }
spec: {}
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: operator, namespace: example }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: operator, namespace: example }
rules:
  - { apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, update] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: operator, namespace: example }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: operator }
subjects:
  - { kind: ServiceAccount, name: operator, namespace: example }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: operator, namespace: example }
spec:
  replicas: 2
  selector:
    matchLabels: { app: operator }
  template:
    metadata:
      labels: { app: operator }
    spec:
      serviceAccountName: operator
      containers:
        - name: operator
          image: example/operator
          envFrom:
            - configMapRef: { name: election }
          env:
            - name: POD_IP
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
          readinessProbe:
            httpGet: { path: /, port: 8080 }
            periodSeconds: 1
            timeoutSeconds: 2
---
apiVersion: v1
kind: Service
metadata: { name: operator, namespace: example }
spec:
  selector: { app: operator }
  ports:
    - port: 8080
