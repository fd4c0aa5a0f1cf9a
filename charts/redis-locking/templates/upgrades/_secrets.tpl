{{/* A generated Secret may be in use when the chart no longer renders it: as an existingSecret, or by clients. */}}
{{- define "redis-locking.keptSecretAnnotations" -}}
helm.sh/resource-policy: keep
argocd.argoproj.io/sync-options: Prune=false
{{- end -}}
