{{- if .Values.serviceAccount.create -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "redis-locking.serviceAccountName" . }}
  labels:
    {{- include "redis-locking.labels" (dict "root" $ "component" "server") | nindent 4 }}
  {{- include "redis-locking.annotations" (dict "root" $ "specific" .Values.serviceAccount.annotations) }}
automountServiceAccountToken: false
{{- end }}
