{{- define "celeriac.fullname" -}}
{{- $default := ternary .Release.Name (printf "%s-celeriac" .Release.Name) (contains "celeriac" .Release.Name) -}}
{{- .Values.fullnameOverride | default $default -}}
{{- end }}

{{- define "celeriac.installation" -}}
{{- .Values.installation | default (printf "%s/%s" .Release.Namespace .Release.Name) -}}
{{- end }}

{{- define "celeriac.releaseLabels" -}}
app.kubernetes.io/name: celeriac
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "celeriac.labels" -}}
{{ include "celeriac.releaseLabels" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{/* Takes (list ROOT COMPONENT). */}}
{{- define "celeriac.selector" -}}
{{- $component := index . 1 -}}
{{ include "celeriac.releaseLabels" (index . 0) }}
app.kubernetes.io/component: {{ $component.role }}
{{- with $component.group }}
celeriac/worker-group: {{ . | quote }}
{{- end }}
{{- end }}

{{/* Takes (list ROOT COMPONENT). */}}
{{- define "celeriac.metadata" -}}
{{- $root := index . 0 -}}
{{- $labels := merge (include "celeriac.selector" . | fromYaml) (include "celeriac.labels" $root | fromYaml) -}}
name: {{ (index . 1).name }}
namespace: {{ $root.Release.Namespace }}
labels: {{- toYaml $labels | nindent 2 }}
{{- end }}
