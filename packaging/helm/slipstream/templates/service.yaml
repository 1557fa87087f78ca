{{- if ne .Values.command "restore" }}
apiVersion: v1
kind: Service
metadata:
  {{- include "slipstream.metadata" (dict "root" .) | nindent 2 }}
spec:
  clusterIP: None  # each pod has its own status
  selector:
    {{- include "slipstream.selector" . | nindent 4 }}
  ports:
    - name: http
      port: {{ int .Values.http.port }}
      targetPort: http
{{- end }}
