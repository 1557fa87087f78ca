{{- if eq (include "slipstream.account" .) "created" }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- $account := .Values.serviceAccount }}
  {{- include "slipstream.metadata" (dict "root" . "name" $account.name "annotations" $account.annotations) | nindent 2 }}
automountServiceAccountToken: false
{{- end }}
