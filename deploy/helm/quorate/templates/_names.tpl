{{/*
The chart's part of the objects' names, and their label app.kubernetes.io/name. Under an alias, .Chart.Name is that alias.

Charts up to 0.8.0 used "quorate" under any alias. A release keeps that while it has the StatefulSet or the first volume of that name, and
always with fullnameOverride, because a selector cannot change.
*/}}
{{- define "quorate.shortName" -}}
{{- if not .Values.nameOverride -}}
  {{- $name := ternary "quorate" (.Chart.Name | lower | replace "_" "-") (not (empty .Values.fullnameOverride)) -}}
  {{- if and (ne $name "quorate") (not (include "quorate.existsAs" (list . $name))) (include "quorate.existsAs" (list . "quorate")) -}}
    {{- $name = "quorate" -}}
  {{- end -}}
  {{- /* This saves the lookups in later calls. */ -}}
  {{- $_ := set .Values "nameOverride" $name -}}
{{- end -}}
{{- .Values.nameOverride -}}
{{- end -}}

{{/* Takes a list of the root context and a short name. */}}
{{- define "quorate.defaultName" -}}
{{- $release := (first .).Release.Name -}}
{{- ternary $release (printf "%s-%s" $release (last .)) (contains (last .) $release) -}}
{{- end -}}

{{/* Takes a list of the root context and a short name. Not empty if the release has servers or data under that name. */}}
{{- define "quorate.existsAs" -}}
{{- $namespace := (first .).Release.Namespace -}}
{{- $name := include "quorate.defaultName" . -}}
{{- if or (lookup "apps/v1" "StatefulSet" $namespace $name) (lookup "v1" "PersistentVolumeClaim" $namespace (printf "data-%s-0" $name)) }}true{{ end -}}
{{- end -}}

{{/* At most 42 characters: "-observer" and the controller's revision hash must fit in a label of 63. */}}
{{- define "quorate.name" -}}
{{- $default := include "quorate.defaultName" (list . (include "quorate.shortName" .)) -}}
{{- $name := default $default .Values.fullnameOverride -}}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,40}[a-z0-9])?$" $name) -}}
{{- fail (printf "The name %q must start with a letter and have at most 42 lowercase letters, digits and hyphens. Choose another release name or alias, or set nameOverride or fullnameOverride." $name) -}}
{{- end -}}
{{- /* All charts of a release share .Release. */ -}}
{{- $key := printf "quorate/%s" $name -}}
{{- $owner := default .Chart.Name (get .Release $key) -}}
{{- if ne $owner .Chart.Name -}}
{{- fail (printf "The aliases %q and %q would both be named %q. Set nameOverride for each: \"quorate\" for one that a chart up to 0.8.0 installed, and another name for a new one." $owner .Chart.Name $name) -}}
{{- end -}}
{{- $_ := set .Release $key $owner -}}
{{- $name -}}
{{- end -}}

{{/* The DNS domain of the pods. */}}
{{- define "quorate.domain" -}}
{{ include "quorate.name" . }}-headless.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "quorate.serviceHost" -}}
{{ include "quorate.name" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{/* global.imageRegistry replaces the registry in image.repository. As for Docker, that is a first part with a dot or a port, or localhost. */}}
{{- define "quorate.imageRepository" -}}
{{- $repository := .Values.image.repository -}}
{{- with (.Values.global).imageRegistry -}}
  {{- $prefix := printf "%s/" (trimSuffix "/" .) -}}
  {{- if not (hasPrefix $prefix $repository) -}}
    {{- $repository = print $prefix (regexReplaceAll "^([^/]*[.:][^/]*|localhost)/" $repository "") -}}
  {{- end -}}
{{- end -}}
{{- $repository -}}
{{- end -}}

{{- define "quorate.joinSecretName" -}}
{{ default (printf "%s-join" (include "quorate.name" .)) .Values.joinSecret.existingSecret }}
{{- end -}}

{{/* The client ports that are open, by name, as YAML. */}}
{{- define "quorate.clientPorts" -}}
{{- if or (not .Values.tls.client.secretName) .Values.tls.client.allowPlaintext }}
client: {{ .Values.ports.client }}
{{- end }}
{{- if .Values.tls.client.secretName }}
secure-client: {{ .Values.ports.secureClient }}
{{- end }}
{{- end -}}

{{- define "quorate.selector" -}}
app.kubernetes.io/name: {{ include "quorate.shortName" . | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "quorate.labels" -}}
{{ include "quorate.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end -}}

{{/* The metadata of an object. Takes a list of the root context and a suffix for the name. */}}
{{- define "quorate.metadata" -}}
{{- $root := first . -}}
name: {{ print (include "quorate.name" $root) (last .) | quote }}
namespace: {{ $root.Release.Namespace | quote }}
labels:
  {{- include "quorate.labels" $root | nindent 2 }}
{{- end -}}
