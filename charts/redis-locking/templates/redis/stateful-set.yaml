{{- if eq .Values.store "embedded" -}}
{{- $component := dict "root" $ "component" "redis" -}}
{{- $name := include "redis-locking.redis.fullname" . -}}
{{- $redis := .Values.redis -}}
{{- $isReplicated := include "redis-locking.redis.isReplicated" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels:
    {{- include "redis-locking.labels" $component | nindent 4 }}
  {{- include "redis-locking.annotations" (dict "root" $) }}
spec:
  {{- if $isReplicated }}
  replicas: 3
  # Time for the Sentinels to see a new pod, before a rolling update stops the next one.
  minReadySeconds: 10
  {{- else }}
  replicas: 1
  {{- end }}
  {{- with include "redis-locking.redis.podManagementPolicy" . }}
  podManagementPolicy: {{ . }}
  {{- end }}
  serviceName: {{ $name }}
  selector:
    matchLabels:
      {{- include "redis-locking.selectorLabels" $component | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "redis-locking.selectorLabels" $component | nindent 8 }}
        {{- with $redis.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        checksum/configuration: {{ include "redis-locking.redis.checksum" . }}
        {{- with $redis.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "redis-locking.serviceAccountName" . }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      # Time to write what is not on disk yet.
      terminationGracePeriodSeconds: 60
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $redis.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        {{- with $redis.podSecurityContext }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      containers:
        {{- include "redis-locking.redis.containers" . | nindent 8 }}
      volumes:
        - name: configuration
          configMap:
            name: {{ $name }}
        - name: run
          emptyDir:
            medium: Memory
            sizeLimit: 1Mi
        {{- if not $redis.persistence.enabled }}
        - name: data
          emptyDir: {}
        {{- end }}
      {{- with $redis.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with include "redis-locking.redis.affinity" . }}
      affinity:
        {{- . | nindent 8 }}
      {{- end }}
      {{- if $isReplicated }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "redis-locking.selectorLabels" $component | nindent 14 }}
      {{- end }}
      {{- with $redis.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
  {{- if $redis.persistence.enabled }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        labels:
          {{- include "redis-locking.selectorLabels" $component | nindent 10 }}
        {{- with $redis.persistence.annotations }}
        annotations:
          {{- toYaml . | nindent 10 }}
        {{- end }}
      spec:
        accessModes:
          {{- toYaml $redis.persistence.accessModes | nindent 10 }}
        {{- with $redis.persistence.storageClass }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ $redis.persistence.size }}
  {{- end }}
{{- end }}
