# A client that inserts twenty rows a second, and keeps the ID of each row that the database has acknowledged.
apiVersion: apps/v1
kind: Deployment
metadata: { name: writer, namespace: shop }
spec:
  selector: { matchLabels: { app: writer } }
  template:
    metadata: { labels: { app: writer } }
    spec:
      # The writer must not fail with a host of the database.
      nodeSelector: { node-role.kubernetes.io/control-plane: '' }
      tolerations: [{ key: node-role.kubernetes.io/control-plane, operator: Exists }]
      terminationGracePeriodSeconds: 0
      containers:
        - name: writer
          image: example/database
          env:
            - name: DB
              value: host=db-rw connect_timeout=2 tcp_user_timeout=3000 keepalives_idle=1 keepalives_interval=1
          command:
            - sh
            - -c
            - |
              while sleep 1; do
                psql "$DB" --quiet --tuples-only --no-align >> /log/acknowledged << 'END'
              CREATE TABLE IF NOT EXISTS orders (id uuid PRIMARY KEY DEFAULT gen_random_uuid());
              INSERT INTO orders DEFAULT VALUES RETURNING id \watch 0.05
              END
              done
          startupProbe:
            exec: { command: [grep, -q, ., /log/acknowledged] }
            periodSeconds: 2
            failureThreshold: 90
          volumeMounts: [{ name: log, mountPath: /log }]
      volumes: [{ name: log, emptyDir: {} }]
