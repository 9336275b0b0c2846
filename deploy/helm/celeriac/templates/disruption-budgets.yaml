{{- range include "celeriac.components" . | fromJsonArray }}
{{- if .disruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "celeriac.metadata" (list $ .) | nindent 2 }}
spec:
  maxUnavailable: {{ .disruptionBudget.maxUnavailable }}
  {{- /* An unready worker may still be running operators, but an eviction lets it drain. */}}
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "celeriac.selector" (list $ .) | nindent 6 }}
{{- end }}
{{- end }}
