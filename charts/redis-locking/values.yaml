# README.md describes every value. An empty string means "not set", so the service's default applies.

nameOverride: ""
fullnameOverride: ""
commonLabels: {}
# Added to every object, but not to pod templates or volume claims. An object's specific annotations take precedence.
commonAnnotations: {}
# The confirmation code that a rejected upgrade prints.
confirmUpgrade: ""

image:
  repository: redis-locking-server
  tag: ""
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The number of service instances, which share only Redis. Must be 1 with `store: memory`.
replicas: 2

autoscaling:
  enabled: false
  minReplicas: 2
  maxReplicas: 10
  targetCPUUtilizationPercentage: 75

podDisruptionBudget:
  enabled: true
  maxUnavailable: 1
  minAvailable: null

# Where locks are stored:
#   embedded  in a Redis server that this release installs (`redis`)
#   external  in an existing Redis deployment (`externalRedis`)
#   memory    in a single service instance, which loses all data when it restarts
store: embedded

redis:
  image:
    repository: redis
    tag: 7.4-alpine
    digest: ""
    pullPolicy: IfNotPresent
  # The Secret with the Redis password. If no name is specified, a Secret is generated and preserved across upgrades.
  auth:
    existingSecret: ""
    passwordKey: redis-password
  # Three pods with Redis and Sentinel, so that locks survive the loss of a node.
  replication:
    enabled: false
    # The node label that must differ between the Redis pods. If empty, they can share a node.
    topologyKey: kubernetes.io/hostname
    sentinelResources:
      requests:
        cpu: 50m
        memory: 64Mi
      limits:
        memory: 64Mi
  podDisruptionBudget:
    # If null, enabled only with replication. For a single Redis server, true blocks draining its node.
    enabled: null
  appendFsync: everysec
  maxMemory: 192mb
  persistence:
    enabled: true
    size: 1Gi
    storageClass: ""
    accessModes: [ReadWriteOnce]
    annotations: {}
  resources:
    requests:
      cpu: 100m
      memory: 256Mi
    limits:
      memory: 384Mi
  podSecurityContext:
    runAsUser: 999
    runAsGroup: 1000
    fsGroup: 1000
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile:
      type: RuntimeDefault
  podLabels: {}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  priorityClassName: ""

externalRedis:
  # standalone, sentinel or cluster. `hosts` are the server, the Sentinels, or some nodes, each as host:port.
  topology: standalone
  hosts: []
  sentinel:
    masterName: ""
  tls:
    enabled: false
    serverName: ""
    caSecret: ""
    caKey: ca.crt
  # A Secret with the password, which must not contain commas, or with the complete connection string.
  auth:
    existingSecret: ""
    passwordKey: redis-password
    connectionStringKey: ""
    # Mounts passwordKey as a file that the service reloads, so the password can change without a restart and can contain commas.
    passwordAsFile: false
  ports: []

# Lock options (docs/reference/options.md). Write durations with a unit, such as 10s, or as hh:mm:ss.
locks:
  keyPrefix: ""
  ttl: ""
  operationDeadline: ""
  replicaAcks: 0
  restartHoldOff: ""

limits:
  maxWait: ""
  maxWaiting: 10000
  requestsPerSecond: 10000
  # The Redis memory use at which writes of values are rejected. If empty, 75% for the embedded Redis, and no limit for an external one.
  valuesMemory: ""

# How long requests are served after SIGTERM, so that load balancers can remove the pod. The termination grace period is 40 seconds longer.
drainDelaySeconds: 5

apiKeys:
  # Generates a key with all permissions, which is stored in a Secret and preserved across upgrades. `helm install` prints how to read it.
  generateAdmin: true
  # Additional keys, as {name, hash, scopes, prefixes}. To create one, run `dotnet RedisLocking.Server.dll create-key`.
  keys: []
  # A Secret with the complete API keys file. If set, no key is generated, and keys must be empty.
  existingSecret: ""
  existingSecretKey: keys.json
  # Disables API keys, so any client that can reach the service can acquire or force-release any lock.
  allowAnonymous: false

logLevel: Information
extraEnv: []
# Additional volumes of the service pods and their mounts, such as a Secret with a client certificate for Redis.
extraVolumes: []
extraVolumeMounts: []

service:
  type: ClusterIP
  port: 80
  # The CIDR ranges that can connect to a Service of type LoadBalancer. Empty: all addresses.
  loadBalancerSourceRanges: []
  annotations: {}

ingress:
  enabled: false
  className: ""
  annotations: {}
  # Prefer the path "/". A proxy that strips a base path and normalizes the rest changes lock names that contain slashes.
  # nginx does that with `proxy_pass http://x/;` or a `rewrite`. Configure the controller to forward the path unchanged.
  hosts: []
  tls: []

serviceAccount:
  create: true
  name: ""
  annotations: {}

metrics:
  enabled: true
  port: 9090
  serviceMonitor:
    enabled: false
    interval: 30s
    labels: {}
  dashboard:
    enabled: false
    labels:
      grafana_dashboard: "1"
    annotations: {}
  alerts:
    enabled: false
    # PrometheusRule for the Prometheus Operator, or ConfigMap to provide the same rules as a file for `rule_files`.
    kind: PrometheusRule
    labels: {}
    ruleLabels: {}
    # Label matchers that select the metrics of this installation. If empty, the labels that the ServiceMonitor assigns are used.
    selector: ""
    disabled: []
    thresholds:
      lostLeases: 0
      unavailableRequests: 0
      memoryPercent: 70
      criticalMemoryPercent: 90
      waitingRequests: 100

otlp:
  endpoint: ""
  protocol: grpc
  # Additional ports that the network policy allows. Add the collector's pod ports if they differ from its Service ports.
  ports: []

networkPolicy:
  enabled: true
  # The peers that can reach the service. The default is all pods in the namespace. If empty, only `helm test` is admitted.
  clients:
    - podSelector: {}
  # The peers that can read the metrics.
  monitoring:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: monitoring
  # The peers that the service can connect to. An empty list allows any destination, but only on the required ports.
  egress:
    dns: []
    # The ports of the DNS pods, which can differ from the Service port. OpenShift uses 5353.
    dnsPorts: [53, 5353]
    redis: []
    otlp: []

resources:
  requests:
    cpu: 100m
    memory: 128Mi
  limits:
    memory: 512Mi

startupProbe:
  periodSeconds: 2
  timeoutSeconds: 2
  failureThreshold: 30
livenessProbe:
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 3
readinessProbe:
  periodSeconds: 5
  timeoutSeconds: 5
  failureThreshold: 2

podSecurityContext:
  runAsUser: 1654
  runAsGroup: 1654
  fsGroup: 1654
  seccompProfile:
    type: RuntimeDefault
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
# Pods also prefer separate nodes, unless you set podAffinity, podAntiAffinity or topologySpreadConstraints.
affinity: {}
priorityClassName: ""
# If empty, pods are spread across zones and nodes where possible.
topologySpreadConstraints: []

test:
  image:
    repository: curlimages/curl
    tag: 8.11.1
    digest: ""
    pullPolicy: IfNotPresent
  # A Secret with an API key that can lock names under helm-test/. Used if no key is generated.
  existingSecret: ""
  existingSecretKey: api-key
