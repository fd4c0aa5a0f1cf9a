namespace RedisLocking.Chart.Tests.Installations;

/// <summary>Represents one configuration of the chart.</summary>
/// <param name="Values">The user's values, as YAML.</param>
/// <param name="ExistingSecrets">The keys of Secrets that the user has already created, as <c>secret/key</c>.</param>
internal sealed record Installation(string Values, params string[] ExistingSecrets)
{
    /// <summary>Gets the test matrix, which covers every store topology and has all optional features both enabled and disabled.</summary>
    public static IReadOnlyDictionary<string, Installation> All { get; } = new Dictionary<string, Installation>
    {
        ["default"] = new(""),
        ["memory"] = new("""
            store: memory
            replicas: 1
            image: { tag: 2.0.0 }
            """),
        ["replicated"] = new("redis: { replication: { enabled: true } }"),
        ["replicated over zones"] = new("""
            redis:
              replication:
                enabled: true
                topologyKey: topology.kubernetes.io/zone
                sentinelResources: { requests: { cpu: 1, memory: 128Mi }, limits: { memory: 128Mi } }
              podDisruptionBudget: { enabled: false }
            limits: { valuesMemory: 100mb }
            """),
        ["external standalone"] = new("""
            store: external
            externalRedis:
              hosts: ["redis.example:6380"]
            """),
        ["external standalone with a password and TLS"] = new("""
            store: external
            externalRedis:
              hosts: ["10.0.0.7:6380"]
              tls: { enabled: true, serverName: redis.example, caSecret: redis-ca, caKey: root.pem }
              auth: { existingSecret: credentials, passwordKey: password }
            networkPolicy:
              egress:
                redis: [{ ipBlock: { cidr: 10.0.0.0/24 } }]
            """, "credentials/password", "redis-ca/root.pem"),
        ["a client certificate"] = new(ReadExample("Mount additional files"), "redis-client/client.pfx", "redis-client/password"),
        ["a password file"] = new("""
            store: external
            externalRedis:
              hosts: ["redis.example:6380"]
              auth: { existingSecret: credentials, passwordAsFile: true }
            """, "credentials/redis-password"),
        ["external sentinel"] = new("""
            store: external
            externalRedis:
              topology: sentinel
              hosts: ["s1:26379", "s2:26379", "s3:26379"]
              sentinel: { masterName: mymaster }
              auth: { existingSecret: credentials }
            locks: { replicaAcks: 1, restartHoldOff: "00:05:00" }
            """, "credentials/redis-password"),
        ["external cluster"] = new("""
            store: external
            externalRedis:
              topology: cluster
              hosts: ["n1:7000", "n2:7000", "n3:7001"]
              ports: [7002]
            """),
        ["a connection string"] = new("""
            store: external
            externalRedis:
              auth: { existingSecret: credentials, connectionStringKey: connection }
              ports: [6379]
            """, "credentials/connection"),
        ["existing Secrets"] = new("""
            redis:
              auth: { existingSecret: redis-auth, passwordKey: pass }
            apiKeys: { existingSecret: keys, existingSecretKey: file.json }
            test: { existingSecret: a-key, existingSecretKey: plain }
            """, "redis-auth/pass", "keys/file.json", "a-key/plain"),
        ["custom keys without a test key"] = new("""
            apiKeys:
              generateAdmin: false
              keys:
                - { name: shop, hash: "sha256:0000000000000000000000000000000000000000000000000000000000000000", scopes: [lock] }
            """),
        ["everything off"] = new("""
            podDisruptionBudget: { enabled: false }
            redis: { persistence: { enabled: false } }
            apiKeys: { allowAnonymous: true }
            serviceAccount: { create: false, name: existing-account }
            metrics: { enabled: false }
            networkPolicy: { enabled: false }
            """),
        ["image digests"] = new("""
            redis: { image: { digest: "sha256:3333333333333333333333333333333333333333333333333333333333333333" } }
            test: { image: { digest: "sha256:4444444444444444444444444444444444444444444444444444444444444444" } }
            """),
        ["alerts without the operator"] = new("metrics: { alerts: { enabled: true, kind: ConfigMap } }"),
        ["everything on"] = new(EverythingOn),
    };

    /// <summary>Returns the first YAML example under a heading of the chart's README.</summary>
    private static string ReadExample(string heading)
    {
        var section = File.ReadAllText(RepositoryFolder.InChart("README.md")).Split($"## {heading}\n")[1];
        return section.Split("```yaml\n")[1].Split("```")[0];
    }

    private const string EverythingOn = """
        nameOverride: coordination
        fullnameOverride: coordination-of-the-shop
        commonLabels: { team: shop }
        commonAnnotations: { example.com/owner: shop }
        image:
          repository: registry.example:5000/locks
          tag: 1.2.3
          digest: "sha256:1111111111111111111111111111111111111111111111111111111111111111"
          pullPolicy: Always
        imagePullSecrets: [{ name: registry }]
        autoscaling: { enabled: true, minReplicas: 3, maxReplicas: 9, targetCPUUtilizationPercentage: 60 }
        podDisruptionBudget: { maxUnavailable: null, minAvailable: 2 }
        redis:
          image: { repository: registry.example/redis, tag: 8.0-alpine, pullPolicy: Always }
          appendFsync: always
          maxMemory: 1gb
          persistence: { size: 8Gi, storageClass: fast, accessModes: [ReadWriteOncePod], annotations: { a/b: c } }
          resources: { requests: { cpu: 1, memory: 2Gi }, limits: { memory: 2Gi } }
          podSecurityContext:
            runAsUser: 1001
            runAsGroup: 1001
            fsGroup: 1001
            fsGroupChangePolicy: Always
            seccompProfile: { type: Localhost, localhostProfile: redis.json }
          podLabels: { tier: data }
          podAnnotations: { a/b: c }
          nodeSelector: { disk: ssd }
          tolerations: [{ key: data, operator: Exists, effect: NoSchedule }]
          affinity:
            nodeAffinity:
              requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions: [{ key: a, operator: Exists }] }] }
          priorityClassName: high
        locks: { keyPrefix: shop, ttl: 1m, operationDeadline: 3s, restartHoldOff: "00:10:00" }
        limits: { maxWait: 2m, maxWaiting: 50000, requestsPerSecond: 1000000 }
        drainDelaySeconds: 90
        apiKeys:
          keys:
            - { name: shop, hash: "sha256:2222222222222222222222222222222222222222222222222222222222222222", scopes: [lock, read], prefixes: ["order:"] }
        logLevel: Debug
        extraEnv:
          - { name: OTEL_RESOURCE_ATTRIBUTES, value: "deployment.environment=production" }
          - { name: OTEL_EXPORTER_OTLP_TIMEOUT, value: "2000" }
        service: { type: LoadBalancer, port: 8000, loadBalancerSourceRanges: [10.0.0.0/8], annotations: { a/b: c } }
        ingress:
          enabled: true
          className: nginx
          annotations: { nginx.ingress.kubernetes.io/proxy-read-timeout: "75" }
          hosts: [{ host: locks.example }, { host: example, path: /locks }]
          tls: [{ hosts: [locks.example], secretName: locks-tls }]
        serviceAccount: { name: locks, annotations: { a/b: c } }
        metrics:
          port: 9464
          serviceMonitor: { enabled: true, interval: 15s, labels: { release: prometheus } }
          dashboard: { enabled: true, labels: { grafana_dashboard: "yes" }, annotations: { grafana_folder: Locks } }
          alerts:
            enabled: true
            labels: { release: prometheus }
            ruleLabels: { team: shop }
            selector: job="locks"
            disabled: [RedisLockingServiceDown]
            thresholds: { lostLeases: 3, unavailableRequests: 20, memoryPercent: 60, criticalMemoryPercent: 80, waitingRequests: 500 }
        otlp: { endpoint: "http://collector.monitoring:4318", protocol: http/protobuf, ports: [14318] }
        networkPolicy:
          clients: [{ namespaceSelector: { matchLabels: { team: shop } }, podSelector: { matchLabels: { locks: "yes" } } }]
          monitoring: [{ namespaceSelector: { matchLabels: { team: operations } } }]
          egress:
            dns: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: kube-system } } }]
            dnsPorts: [1053]
            otlp: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } } }]
        resources: { requests: { cpu: 1, memory: 512Mi }, limits: { memory: 1Gi } }
        startupProbe: { periodSeconds: 1, timeoutSeconds: 1, failureThreshold: 90 }
        livenessProbe: { periodSeconds: 20, timeoutSeconds: 9, failureThreshold: 4 }
        readinessProbe: { periodSeconds: 4, timeoutSeconds: 4, failureThreshold: 4 }
        podSecurityContext: { runAsUser: 2000, runAsGroup: 2000, fsGroup: 2000, seccompProfile: { type: Localhost, localhostProfile: locks.json } }
        podLabels: { tier: locks }
        podAnnotations: { a/b: c }
        nodeSelector: { zone: a }
        tolerations: [{ key: locks, operator: Equal, value: "yes", effect: NoExecute, tolerationSeconds: 30 }]
        affinity:
          podAntiAffinity:
            preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, podAffinityTerm: { topologyKey: kubernetes.io/hostname } }]
        priorityClassName: high
        topologySpreadConstraints:
          - maxSkew: 2
            topologyKey: topology.kubernetes.io/zone
            whenUnsatisfiable: DoNotSchedule
            labelSelector: { matchLabels: { app.kubernetes.io/component: server } }
        test:
          image: { repository: registry.example/curl, tag: 8.0.0, pullPolicy: Always }
        """;
}
