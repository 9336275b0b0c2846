{{- range include "celeriac.components" . | fromJsonArray }}
{{- if not .serviceAccount.name }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "celeriac.metadata" (list $ .) | nindent 2 }}
  {{- with .serviceAccount.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
{{- end }}
