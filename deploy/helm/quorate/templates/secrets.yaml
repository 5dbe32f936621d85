{{- include "quorate.defaults" . -}}
{{- $secrets := dict
  "-join" (list (not .Values.joinSecret.existingSecret) .Values.joinSecret.key 48)
  "-admin" (list (include "quorate.generatesPassword" .) .Values.administrator.key 32)
-}}
{{- range $suffix, $secret := $secrets }}
---
{{ if first $secret -}}
{{- /* An upgrade keeps the secret. After a change of the key, old and new pods find the same secret under their keys. */ -}}
{{- $key := index $secret 1 -}}
{{- $data := (lookup "v1" "Secret" $.Release.Namespace (print (include "quorate.name" $) $suffix)).data | default dict -}}
{{- $value := get $data $key | default (values $data | first) | default (randAlphaNum (last $secret) | b64enc) -}}
apiVersion: v1
kind: Secret
metadata:
  {{- include "quorate.metadata" (list $ $suffix) | nindent 2 }}
type: Opaque
data:
  {{- set $data $key $value | toYaml | nindent 2 }}
{{- else }}
{{- include "quorate.retained" (list $ "Secret" $suffix) }}
{{- end }}
{{- end }}
