{{/* The values of the alerts. After `helm upgrade --reuse-values` from a release without them, Helm does not add their defaults. */}}
{{- define "redis-locking.alerts.values" -}}
{{- $alerts := .Values.metrics.alerts | default dict -}}
{{- $thresholds := dict "lostLeases" 0 "unavailableRequests" 0 "memoryPercent" 70 "criticalMemoryPercent" 90 "waitingRequests" 100 -}}
{{- range $name, $value := $alerts.thresholds -}}
{{- $_ := set $thresholds $name $value -}}
{{- end -}}
{{- $selector := $alerts.selector | default "" | trim | trimPrefix "{" | trimSuffix "}" | trim | trimSuffix "," -}}
{{- $matcher := `\s*[A-Za-z_]\w*\s*(=|!=|=~|!~)\s*("([^"\\\n]|\\.)*"|'([^'\\\n]|\\.)*')\s*` -}}
{{- if and $selector (not (regexMatch (printf "^%s(,%s)*$" $matcher $matcher) $selector)) -}}
{{- fail (printf "metrics.alerts.selector must consist of Prometheus label matchers, such as job=\"locks\", namespace=\"shop\"; it is '%s'." $alerts.selector) -}}
{{- end -}}
{{- $own := printf "namespace=%q, job=\"%s-metrics\"" .Release.Namespace (include "redis-locking.fullname" .) -}}
{{- dict "thresholds" $thresholds "selector" (regexReplaceAll `\s*\n\s*` $selector " " | default $own) | toJson -}}
{{- end -}}

{{/*
What each series of .counter has counted in the last 10 minutes. increase() misses what a server counted before its first scrape, such as
the losses after an outage of the service. So for a server that is younger than that, the counter itself is taken.
*/}}
{{- define "redis-locking.alerts.recent" -}}
({{ .counter }} and on (job, instance) (redislocking_service_uptime_seconds{ {{- .selector -}} } < 10 * 60))
or round(increase({{ .counter }}[10m]))
{{- end -}}

{{/* The groups of a rule file. The labels of each alert name its installation, because the expressions sum over its servers. */}}
{{- define "redis-locking.alerts.groups" -}}
{{- $alerts := .Values.metrics.alerts -}}
{{- $values := include "redis-locking.alerts.values" . | fromJson -}}
{{- $disabled := $alerts.disabled | default list -}}
{{- $labels := merge (deepCopy ($alerts.ruleLabels | default dict)) (dict "namespace" .Release.Namespace "installation" (include "redis-locking.fullname" .)) -}}
{{- $names := list -}}
{{- $rules := list -}}
{{- range include "redis-locking.alerts.rules" $values | fromYamlArray -}}
{{- $names = append $names .alert -}}
{{- if not (has .alert $disabled) -}}
{{- $rules = append $rules (set . "labels" (merge (deepCopy $labels) .labels)) -}}
{{- end -}}
{{- end -}}
{{- range $disabled -}}
{{- if not (has . $names) -}}
{{- fail (printf "metrics.alerts.disabled has '%s', which is not an alert. The alerts are %s." . (join ", " $names)) -}}
{{- end -}}
{{- end -}}
{{- dict "groups" (list (dict "name" (printf "%s.%s" .Release.Namespace (include "redis-locking.fullname" .)) "rules" $rules)) | toYaml -}}
{{- end -}}
