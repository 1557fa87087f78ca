{{- if and .Values.monitoring.serviceMonitor (ne .Values.command "restore") }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "slipstream.metadata" (dict "root" . "labels" .Values.monitoring.labels) | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "slipstream.selector" . | nindent 6 }}
  endpoints:
    - port: http
      path: /metrics
{{- end }}
{{- if .Values.monitoring.alerts }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "slipstream.metadata" (dict "root" . "labels" .Values.monitoring.labels) | nindent 2 }}
spec:
  {{- $rules := .Files.Get "files/prometheus-rules.yml" | fromYaml }}
  {{- /* A new pod has a new address, so the old one's metrics never come back. What counts is that the release has a pod. */}}
  {{- range $group := $rules.groups }}
  {{- range $rule := $group.rules }}
  {{- if eq $rule.alert "SlipstreamDown" }}
    {{- $_ := set $rule "expr" (printf "count by (namespace, job) (%s) unless count by (namespace, job) (slipstream_start_time_seconds)" $rule.expr) }}
    {{- $_ := set $rule.annotations "summary" (replace "$labels.instance" "$labels.job" $rule.annotations.summary) }}
  {{- end }}
  {{- end }}
  {{- end }}
  {{- $own := printf "namespace=%q,cronjob=%q" .Release.Namespace (include "slipstream.checkName" .) }}
  {{- $ofKubernetes := .Files.Get "files/kubernetes-rules.yml" | replace `namespace="NAMESPACE",cronjob="CRONJOB"` $own | fromYaml }}
  {{- $_ := set $rules "groups" (append $rules.groups $ofKubernetes) }}
  {{- toYaml $rules | nindent 2 }}
{{- end }}
{{- if .Values.monitoring.dashboard }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- $labels := merge (dict) .Values.monitoring.labels (dict "grafana_dashboard" "1") }}
  {{- include "slipstream.metadata" (dict "root" . "name" (print (include "slipstream.name" .) "-dashboard") "labels" $labels) | nindent 2 }}
data:
  slipstream.json: |
    {{- .Files.Get "files/grafana-dashboard.json" | nindent 4 }}
{{- end }}
