{{/*
Renders a warning if the memory limit is too small for limits.maxWaiting. The numbers come from WaiterLimit in the service:
.NET uses 75% of the limit, waiting requests can use 60% of that, and each counts as 20 KB plus about 1 KB for its URL and headers.
*/}}
{{- define "redis-locking.server.memoryWarning" -}}
{{- $budgetPercent := 45 -}}
{{- $bytesPerWaiter := mul 21 1024 -}}
{{- $maxWaiting := int64 .Values.limits.maxWaiting -}}
{{- $limitBytes := include "redis-locking.bytes" (((.Values.resources).limits).memory | default 0) | int64 -}}
{{- $capacity := div (mul $limitBytes $budgetPercent) (mul 100 $bytesPerWaiter) -}}
{{- if and (gt $limitBytes 0) (gt $maxWaiting $capacity) -}}
{{- $requiredMebibytes := divf (mul $maxWaiting $bytesPerWaiter 100) $budgetPercent 1048576 | ceil | int64 -}}
WARNING: resources.limits.memory allows about {{ $capacity }} waiting requests per pod, but limits.maxWaiting is {{ $maxWaiting }}.
Additional waiting requests get 429. Set resources.limits.memory to {{ $requiredMebibytes }}Mi or more, or limits.maxWaiting to {{ $capacity }} or less.
{{- end -}}
{{- end -}}
