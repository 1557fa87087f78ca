{{- /*
Renders nothing. `helm upgrade --reuse-values` replaces values.yaml with that of the installed chart, so this adds the newer defaults.
With the current values.yaml it adds none, because a key that is missing there was removed with null.
*/}}
{{- define "slipstream.addMissing" }}
  {{- $values := first . }}
  {{- range $key, $default := last . }}
    {{- if not (hasKey $values $key) }}
      {{- $_ := set $values $key $default }}
    {{- else if and (kindIs "map" $default) (kindIs "map" (get $values $key)) }}
      {{- include "slipstream.addMissing" (list (get $values $key) $default) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- if lt (int .Values.valuesVersion) 2 }}
  {{- include "slipstream.addMissing" (list .Values (.Files.Get "files/added-values.yaml" | fromYaml)) }}
{{- end }}
