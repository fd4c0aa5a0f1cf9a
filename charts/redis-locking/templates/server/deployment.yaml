{{- include "redis-locking.check" . -}}
{{- include "redis-locking.checkUpgrade" . -}}
{{- $keptReplicas := include "redis-locking.server.keptReplicas" . -}}
{{- $component := dict "root" $ "component" "server" -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "redis-locking.fullname" . }}
  labels:
    {{- include "redis-locking.labels" $component | nindent 4 }}
  {{- $annotations := dict }}
  {{- if $keptReplicas }}
  {{- $annotations = dict "redis-locking/keeps-replicas" "true" }}
  {{- end }}
  {{- include "redis-locking.annotations" (dict "root" $ "specific" $annotations) }}
spec:
  {{- if not .Values.autoscaling.enabled }}
  replicas: {{ .Values.replicas }}
  {{- else if $keptReplicas }}
  replicas: {{ $keptReplicas }}
  {{- end }}
  {{- if or (eq .Values.store "memory") (include "redis-locking.move" .) }}
  # An old and a new server would not see each other's locks, so the new ones start when the old ones are gone.
  strategy:
    type: Recreate
  {{- else }}
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  {{- end }}
  selector:
    matchLabels:
      {{- include "redis-locking.selectorLabels" $component | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "redis-locking.selectorLabels" $component | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "redis-locking.serviceAccountName" . }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ include "redis-locking.terminationGracePeriodSeconds" . }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        {{- with .Values.podSecurityContext }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      containers:
        - name: server
          image: {{ include "redis-locking.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          securityContext:
            {{- include "redis-locking.containerSecurityContext" . | nindent 12 }}
          env:
            {{- include "redis-locking.server.environment" . | nindent 12 }}
          ports:
            - name: http
              containerPort: 8080
            {{- if .Values.metrics.enabled }}
            - name: metrics
              containerPort: {{ .Values.metrics.port }}
            {{- end }}
          startupProbe:
            httpGet:
              path: /healthz
              port: http
            {{- with .Values.startupProbe }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          livenessProbe:
            httpGet:
              path: /healthz
              port: http
            {{- with .Values.livenessProbe }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            {{- with .Values.readinessProbe }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          resources:
            {{- toYaml (.Values.resources | default dict) | nindent 12 }}
          volumeMounts:
            - name: tmp
              mountPath: /tmp
            {{- if not .Values.apiKeys.allowAnonymous }}
            # The folder and not the file alone: a file that is mounted by subPath never changes.
            - name: api-keys
              mountPath: /etc/redis-locking/api-keys
              readOnly: true
            {{- end }}
            {{- if include "redis-locking.redis.mountsCa" . }}
            - name: redis-ca
              mountPath: /etc/redis-locking/redis-ca
              readOnly: true
            {{- end }}
            {{- if .Values.externalRedis.auth.passwordAsFile }}
            - name: redis-password
              mountPath: /etc/redis-locking/redis-password
              readOnly: true
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: tmp
          emptyDir:
            sizeLimit: 64Mi
        {{- if not .Values.apiKeys.allowAnonymous }}
        - name: api-keys
          secret:
            secretName: {{ include "redis-locking.apiKeys.secretName" . }}
            items:
              - key: {{ include "redis-locking.apiKeys.file" . }}
                path: keys.json
        {{- end }}
        {{- if include "redis-locking.redis.mountsCa" . }}
        - name: redis-ca
          secret:
            secretName: {{ .Values.externalRedis.tls.caSecret }}
            items:
              - key: {{ .Values.externalRedis.tls.caKey }}
                path: ca.crt
        {{- end }}
        {{- if .Values.externalRedis.auth.passwordAsFile }}
        - name: redis-password
          secret:
            secretName: {{ .Values.externalRedis.auth.existingSecret }}
            items:
              - key: {{ .Values.externalRedis.auth.passwordKey }}
                path: password
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      topologySpreadConstraints:
        {{- with .Values.topologySpreadConstraints }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
        - maxSkew: 1
          topologyKey: {{ . }}
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "redis-locking.selectorLabels" $component | nindent 14 }}
          matchLabelKeys: [pod-template-hash]
        {{- end }}
        {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with include "redis-locking.server.affinity" . }}
      affinity:
        {{- . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
