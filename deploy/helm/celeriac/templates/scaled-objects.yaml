{{- /*
The workers that a group needs. Takes (list INSTALLATION GROUP).

Each partition counts once, even if two schedulers report it. While it has no owner, its last value counts. If a partition
is still missing, the query returns nothing, and KEDA leaves the group as it is.
*/ -}}
{{- define "celeriac.demandQuery" -}}
{{- $series := printf "celeriac_worker_demand{installation=%q, group=%q}" (index . 0) (index . 1) -}}
{{- $recent := printf "max by (partition) (last_over_time(%s[2m]))" $series -}}
round(sum(max by (partition) ({{ $series }}) or {{ $recent }}), 0.000001)
and count({{ $recent }}) >= count(group by (partition) (celeriac_scheduler_is_leader{installation={{ index . 0 | quote }}}))
{{- end }}

{{- range $group := include "celeriac.workers" . | fromJsonArray }}
{{- with and .autoscaling.enabled .autoscaling }}
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata: {{- include "celeriac.metadata" (list $ $group) | nindent 2 }}
spec:
  scaleTargetRef: { name: {{ $group.name }} }
  minReplicaCount: {{ .minReplicas }}
  maxReplicaCount: {{ .maxReplicas }}
  pollingInterval: {{ $.Values.keda.pollingSeconds }}
  cooldownPeriod: {{ .cooldownSeconds }}
  advanced:
    horizontalPodAutoscalerConfig:
      name: {{ $group.name }}
      behavior:
        scaleDown: { stabilizationWindowSeconds: {{ .cooldownSeconds }} }
  triggers:
    {{- if without $group.executors "predict" }}
    {{- $metadata := dict
      "serverAddress" $.Values.keda.prometheusUrl
      "query" (include "celeriac.demandQuery" (list (include "celeriac.installation" $) $group.group))
      "threshold" "1"
      "ignoreNullValues" "false" }}
    - type: prometheus
      name: demand
      metricType: AverageValue
      metadata: {{- merge $metadata $.Values.keda.metadata | toYaml | nindent 8 }}
      {{- with $.Values.keda.authenticationRef }}
      authenticationRef: {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
    {{- with .extraTriggers }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
{{- end }}
