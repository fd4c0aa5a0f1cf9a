# The pod in which each check starts the clients.
apiVersion: v1
kind: Pod
metadata:
  name: clients
spec:
  terminationGracePeriodSeconds: 1
  securityContext: { runAsNonRoot: true, runAsUser: 65534, seccompProfile: { type: RuntimeDefault } }
  containers:
    - name: clients
      image: redis-locking-test-clients:test
      imagePullPolicy: Never
      command: [sleep, "3600"]
      # Without a request, every other process of the node would go first.
      resources: { requests: { cpu: 100m } }
      env:
        - name: REDISLOCK_API_KEY
          valueFrom: { secretKeyRef: { name: locks-redis-locking-api-keys, key: admin-key } }
      securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
