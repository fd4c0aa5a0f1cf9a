{{- if include "redis-locking.apiKeys.makesSecret" . -}}
{{- $name := include "redis-locking.apiKeys.secretName" . -}}
{{- $keys := list -}}
{{- $admin := include "redis-locking.apiKeys.adminKey" . -}}
{{- if $admin -}}
{{- $keys = append $keys (dict "Name" "admin" "Hash" (printf "sha256:%s" (sha256sum $admin)) "Scopes" (list "admin")) -}}
{{- end -}}
{{- range .Values.apiKeys.keys -}}
{{- $key := dict "Name" .name "Hash" .hash "Scopes" .scopes -}}
{{- with .prefixes -}}
{{- $_ := set $key "Prefixes" . -}}
{{- end -}}
{{- $keys = append $keys $key -}}
{{- end -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels:
    {{- include "redis-locking.labels" (dict "root" $ "component" "server") | nindent 4 }}
  {{- include "redis-locking.annotations" (dict "root" $ "specific" (include "redis-locking.keptSecretAnnotations" $ | fromYaml)) }}
type: Opaque
data:
  # The service reads it again when it changes; no pod restarts.
  keys.json: {{ dict "ApiKeys" $keys | toPrettyJson | b64enc }}
  {{- with $admin }}
  # For people and for `helm test`; the service has its hash alone.
  admin-key: {{ . | b64enc }}
  {{- end }}
{{- end }}
