{{- if include "redis-locking.apiKeys.testable" . -}}
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "redis-locking.fullname" . }}-test
  labels:
    {{- include "redis-locking.labels" (dict "root" $ "component" "test") | nindent 4 }}
  {{- $hook := dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation" }}
  {{- include "redis-locking.annotations" (dict "root" $ "specific" $hook) }}
spec:
  restartPolicy: Never
  serviceAccountName: {{ include "redis-locking.serviceAccountName" . }}
  automountServiceAccountToken: false
  {{- with .Values.imagePullSecrets }}
  imagePullSecrets:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  securityContext:
    runAsNonRoot: true
    {{- /* The image's user, unless the cluster chooses the users of the servers. */}}
    {{- if (.Values.podSecurityContext).runAsUser }}
    runAsUser: 100
    runAsGroup: 101
    {{- end }}
    seccompProfile:
      type: RuntimeDefault
  containers:
    - name: locks
      image: {{ include "redis-locking.imageReference" .Values.test.image }}
      imagePullPolicy: {{ .Values.test.image.pullPolicy }}
      securityContext:
        {{- include "redis-locking.containerSecurityContext" . | nindent 8 }}
      command:
        - sh
        - -c
        - |
          {{- .Files.Get "files/test-locks.sh" | nindent 10 }}
      env:
        - name: LOCKS
          value: http://{{ include "redis-locking.fullname" . }}:{{ .Values.service.port }}
        - name: API_KEY
          {{- if .Values.apiKeys.allowAnonymous }}
          value: ""
          {{- else if .Values.test.existingSecret }}
          valueFrom:
            secretKeyRef:
              name: {{ .Values.test.existingSecret }}
              key: {{ .Values.test.existingSecretKey }}
          {{- else }}
          valueFrom:
            secretKeyRef:
              name: {{ include "redis-locking.apiKeys.secretName" . }}
              key: admin-key
          {{- end }}
      resources:
        requests:
          cpu: 10m
          memory: 32Mi
        limits:
          memory: 64Mi
      volumeMounts:
        - name: tmp
          mountPath: /tmp
  volumes:
    - name: tmp
      emptyDir:
        sizeLimit: 1Mi
  {{- with .Values.nodeSelector }}
  nodeSelector:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- /* Pod anti-affinity isn't copied, because it could exclude every node that runs a service pod. */}}
  {{- with (.Values.affinity).nodeAffinity }}
  affinity:
    nodeAffinity:
      {{- toYaml . | nindent 6 }}
  {{- end }}
  {{- with .Values.tolerations }}
  tolerations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
