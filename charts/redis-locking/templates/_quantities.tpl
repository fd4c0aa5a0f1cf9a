{{/* The bytes of a quantity of Kubernetes (256Mi, 0.5G, 1000000) or of a size of Redis (192mb). */}}
{{- define "redis-locking.bytes" -}}
{{- $units := dict
      "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15
      "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50
      "kb" 0x1p10 "mb" 0x1p20 "gb" 0x1p30 -}}
{{- $unit := regexFind "[A-Za-z]*$" (toString .) -}}
{{- mulf (trimSuffix $unit (toString .)) (get $units $unit | default 1) | int64 -}}
{{- end -}}

{{/* The milliseconds of a duration that the schema accepts, such as 1m30s, 1.5h, 00:00:30 or 1.00:00:00. */}}
{{- define "redis-locking.milliseconds" -}}
{{- $units := dict "h" 3600000 "m" 60000 "min" 60000 "s" 1000 "sec" 1000 "ms" 1 -}}
{{- $withUnits := regexReplaceAll "^([0-9]+):([0-9]+):(.+)$" (replace "1.00:00:00" "24h" .) "${1}h${2}m${3}s" -}}
{{- $total := 0.0 -}}
{{- range regexFindAll "[0-9.]+[a-z]+" $withUnits -1 -}}
{{- $unit := regexFind "[a-z]+$" . -}}
{{- $total = addf $total (mulf (trimSuffix $unit .) (get $units $unit)) -}}
{{- end -}}
{{- $total -}}
{{- end -}}
