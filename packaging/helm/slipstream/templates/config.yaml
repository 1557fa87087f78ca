{{- include "slipstream.configMap" . }}
