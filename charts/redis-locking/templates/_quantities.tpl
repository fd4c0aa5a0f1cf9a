{{/* The bytes of a quantity of Kubernetes (256Mi, 0.5G, 1000000) or of a size of Redis (192mb). */}}
{{- define "redis-locking.bytes" -}}
{{- $units := dict
      "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15
      "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50
      "kb" 0x1p10 "mb" 0x1p20 "gb" 0x1p30 -}}
{{- $unit := regexFind "[A-Za-z]*$" (toString .) -}}
{{- mulf (trimSuffix $unit (toString .)) (get $units $unit | default 1) | int64 -}}
{{- end -}}
