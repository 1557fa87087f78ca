apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "slipstream.metadata" . | nindent 2 }}
data:
  {{ .Values.command }}.properties: |
    {{- include "slipstream.lines" (include "slipstream.config" . | fromJson) | trim | nindent 4 }}
  {{- if eq .Values.command "restore" }}
  target.properties: |
    {{- include "slipstream.lines" (omit (include "slipstream.cluster" (list .Values "target") | fromJson) "bootstrap.servers") | trim | nindent 4 }}
  {{- end }}
