{{/* "true" if the values configure a superuser or turn passwords off, and otherwise nothing. */}}
{{- define "quorate.hasOwnAdministrator" -}}
{{- $settings := include "quorate.settings" . | fromJson -}}
{{- $switch := "DigestAuthenticationProvider.enabled" -}}
{{- $isOff := and (hasKey $settings $switch) (not (include "quorate.isOn" (list $settings $switch))) -}}
{{- if or $isOff (pick $settings "DigestAuthenticationProvider.superDigest" "X509AuthenticationProvider.superUser" "quorate.adminPasswordFile") }}true{{ end -}}
{{- end -}}

{{/*
"true" if the chart generates the administrator's password, and otherwise nothing.

Tools that cannot read the cluster, such as Argo CD, would get a new password from each rendering. They set joinSecret.existingSecret
for the same reason, so with that value the chart only keeps a password that it has generated before. Without a Secret, the server
that creates the ensemble generates one.
*/}}
{{- define "quorate.generatesPassword" -}}
{{- if not (or .Values.administrator.existingSecret (include "quorate.hasOwnAdministrator" .)) -}}
  {{- $live := lookup "v1" "Secret" .Release.Namespace (printf "%s-admin" (include "quorate.name" .)) -}}
  {{- if or (not .Values.joinSecret.existingSecret) (eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $live) .Release.Name) }}true{{ end -}}
{{- end -}}
{{- end -}}

{{/* The Secret with the administrator's password, or nothing. */}}
{{- define "quorate.adminSecretName" -}}
{{- if include "quorate.generatesPassword" . }}{{ include "quorate.name" . }}-admin{{ else }}{{ .Values.administrator.existingSecret | default "" }}{{ end -}}
{{- end -}}
