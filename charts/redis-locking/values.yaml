# Every value is told in README.md. An empty text means "not set": the service's own default holds then.

nameOverride: ""
fullnameOverride: ""
commonLabels: {}
# Added to every object, but not to pod templates or volume claims. An object's specific annotations take precedence.
commonAnnotations: {}
# The code that an upgrade asks for if it can do harm.
confirmUpgrade: ""

image:
  repository: redis-locking-server
  tag: ""
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# How many servers. They share nothing but Redis; `store: memory` allows one.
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

# Where the locks are kept:
#   embedded  a Redis of this release's own (`redis`)
#   external  a Redis that exists (`externalRedis`)
#   memory    inside the one server: everything is forgotten when it restarts
store: embedded

redis:
  image:
    repository: redis
    tag: 7.4-alpine
    digest: ""
    pullPolicy: IfNotPresent
  # The Secret with its password; generated, and kept over upgrades, when no name is given.
  auth:
    existingSecret: ""
    passwordKey: redis-password
  # Three pods with Redis and Sentinel, so that locks survive the loss of a node.
  replication:
    enabled: false
    # No two pods share this label of a node. Empty: they may share a node.
    topologyKey: kubernetes.io/hostname
    sentinelResources:
      requests:
        cpu: 50m
        memory: 64Mi
      limits:
        memory: 64Mi
  podDisruptionBudget:
    # null: only with replication. For the single Redis, true blocks the drain of its node.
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
  # A Secret with the password (no comma in it), or with the whole connection string.
  auth:
    existingSecret: ""
    passwordKey: redis-password
    connectionStringKey: ""
    # true mounts passwordKey as a file, which the servers read again: the password can change without a restart, and may have commas.
    passwordAsFile: false
  ports: []

# What the service hands to the locks (docs/options.md). Times are hh:mm:ss.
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
  # How full Redis may be for values to be written. Empty: 75% of the embedded Redis, and no limit in an external one.
  valuesMemory: ""

# After a SIGTERM requests are served for so long, until every load balancer has heard. The grace period follows from it.
drainDelaySeconds: 5

apiKeys:
  # One key with all rights, generated and kept over upgrades. It stands in a Secret; NOTES say how to read it.
  generateAdmin: true
  # Keys by their hashes: {name, hash, scopes, prefixes}. `dotnet RedisLocking.Server.dll create-key` makes one.
  keys: []
  # Or a Secret that holds the whole file; generateAdmin and keys are then left out.
  existingSecret: ""
  existingSecretKey: keys.json
  # true: no keys, and whoever reaches the service may take every lock away.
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
  # Prefer the path "/". A proxy that takes another path off and normalizes the rest changes the names of locks that contain slashes.
  # nginx does that with `proxy_pass http://x/;` or a `rewrite`. Let the controller pass the path on unchanged.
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
    # PrometheusRule for the Prometheus operator; ConfigMap holds the same rules as a file for `rule_files`.
    kind: PrometheusRule
    labels: {}
    ruleLabels: {}
    # Label matchers that find the metrics of this installation. Empty: those that the ServiceMonitor gives them.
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
  # More ports that the network policy opens: those of the collector's pods, if its Service has other ones.
  ports: []

networkPolicy:
  enabled: true
  # Who may reach the service; by default every pod of its namespace. Empty: nobody but `helm test`.
  clients:
    - podSelector: {}
  # Who may read the metrics.
  monitoring:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: monitoring
  # Where the service may connect to, on the ports it needs. Empty: to anywhere, on these ports alone.
  egress:
    dns: []
    # The ports of the DNS pods, which may differ from that of their Service. Those of OpenShift listen at 5353.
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
affinity: {}
priorityClassName: ""
# Empty: spread over zones and nodes where possible.
topologySpreadConstraints: []

test:
  image:
    repository: curlimages/curl
    tag: 8.11.1
    digest: ""
    pullPolicy: IfNotPresent
  # A Secret with an API key that may lock names under helm-test/, where none is generated.
  existingSecret: ""
  existingSecretKey: api-key
