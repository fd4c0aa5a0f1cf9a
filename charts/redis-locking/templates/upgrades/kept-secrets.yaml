{{- /*
Helm deletes a Secret that the chart no longer renders, unless the installed one has the annotation. Those of earlier charts lack it. So
such a Secret is rendered once more, with its data and the annotation.
*/ -}}
{{- $rendered := list -}}
{{- if include "redis-locking.apiKeys.makesSecret" . -}}
{{- $rendered = append $rendered (include "redis-locking.apiKeys.secretName" .) -}}
{{- end -}}
{{- if include "redis-locking.redis.makesSecret" . -}}
{{- $rendered = append $rendered (include "redis-locking.redis.fullname" .) -}}
{{- end -}}
{{- $installedName := dig "metadata" "name" (include "redis-locking.fullname" .) (include "redis-locking.installed.server" . | fromJson) -}}
{{- range $suffix, $component := dict "api-keys" "server" "redis" "redis" }}
{{- $name := printf "%s-%s" $installedName $suffix }}
{{- $secret := lookup "v1" "Secret" $.Release.Namespace $name }}
{{- $annotations := dig "metadata" "annotations" dict $secret }}
{{- if and $.Release.IsUpgrade (not (has $name $rendered)) (eq (get $annotations "meta.helm.sh/release-name") $.Release.Name) (ne (get $annotations "helm.sh/resource-policy") "keep") }}
{{- /* A parent chart may have a Secret of this name. */}}
{{- if hasPrefix (printf "%s-" $.Chart.Name) (dig "metadata" "labels" "helm.sh/chart" "" $secret) }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels:
    {{- include "redis-locking.labels" (dict "root" $ "component" $component) | nindent 4 }}
  {{- include "redis-locking.annotations" (dict "root" $ "specific" (include "redis-locking.keptSecretAnnotations" $ | fromYaml)) }}
type: Opaque
data:
  {{- toYaml $secret.data | nindent 2 }}
{{- end }}
{{- end }}
{{- end }}
