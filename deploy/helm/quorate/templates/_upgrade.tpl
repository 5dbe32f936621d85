{{/* What an upgrade must know about the running release. Without a cluster, as in `helm template`, every lookup is empty. */}}

{{/* The release's pods, as a JSON object by name. */}}
{{- define "quorate.livePods" -}}
{{- $selector := include "quorate.selector" . | fromYaml -}}
{{- $pods := dict -}}
{{- if .Release.IsUpgrade -}}
  {{- range (lookup "v1" "Pod" .Release.Namespace "").items -}}
    {{- if deepEqual $selector (pick (.metadata.labels | default dict) "app.kubernetes.io/name" "app.kubernetes.io/instance") -}}
      {{- $_ := set $pods .metadata.name . -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- toJson $pods -}}
{{- end -}}

{{/* The cluster domain in the addresses of the installed release's members, or nothing. It cannot change with a parent chart's value. */}}
{{- define "quorate.liveClusterDomain" -}}
{{- $namespace := .Release.Namespace -}}
{{- $prefix := printf "-headless.%s.svc." $namespace -}}
{{- range lookup "apps/v1" "StatefulSet" $namespace (include "quorate.name" .) | dig "spec" "template" "spec" "volumes" list -}}
  {{- if eq .name "config" -}}
    {{- $release := lookup "v1" "ConfigMap" $namespace .configMap.name | dig "data" "release.json" "{}" | fromJson -}}
    {{- get $release "domain" | splitList $prefix | last -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/*
Renders an object that the release no longer needs, unchanged, for as long as a pod mounts it. Helm would otherwise delete it.
Takes a list of the root context, "ConfigMap" or "Secret", and the suffix of the name.
*/}}
{{- define "quorate.retained" -}}
{{- $root := first . -}}
{{- $kind := index . 1 -}}
{{- $name := print (include "quorate.name" $root) (last .) -}}
{{- $object := lookup "v1" $kind $root.Release.Namespace $name -}}
{{- if eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $object) $root.Release.Name -}}
{{- $isMounted := false -}}
{{- range include "quorate.livePods" $root | fromJson -}}
  {{- range .spec.volumes -}}
    {{- $isMounted = or $isMounted (eq $name (eq $kind "Secret" | ternary (dig "secret" "secretName" "" .) (dig "configMap" "name" "" .))) -}}
  {{- end -}}
{{- end -}}
{{- if $isMounted -}}
apiVersion: v1
kind: {{ $kind }}
metadata:
  {{- include "quorate.metadata" (list $root (last .)) | nindent 2 }}
{{ pick $object "type" "data" | toYaml }}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* How many servers can be down while every group keeps its quorum, whichever servers they are. */}}
{{- define "quorate.tolerance" -}}
{{- $settings := include "quorate.settings" . | fromJson -}}
{{- $voters := .Values.voters -}}
{{- if dig "quorate.partitions" "value" "" $settings -}}
  {{- $voters = min $voters (dig "quorate.partitions.replicas" "value" 3 $settings) -}}
{{- end -}}
{{- div (sub $voters 1) 2 -}}
{{- end -}}

{{/*
Refuses an upgrade that would restart a server that the quorum needs. Takes a list of the root context and the pod template's checksum.

The controller replaces the pods from the highest ordinal down, and waits only for those that it has replaced. It therefore ignores
a pod that is down if a ready pod has a higher ordinal. files/stop.mjs covers a pod that fails after this check.
*/}}
{{- define "quorate.checkRollout" -}}
{{- $root := first . -}}
{{- $name := include "quorate.name" $root -}}
{{- $live := lookup "apps/v1" "StatefulSet" $root.Release.Namespace $name -}}
{{- $isRolledOut := and (eq (dig "metadata" "annotations" "checksum/pod" "" $live) (last .)) (ne (dig "spec" "updateStrategy" "type" "" $live) "OnDelete") -}}
{{- if and (eq $root.Values.updateStrategy "OnDelete") (dig "spec" "updateStrategy" "rollingUpdate" nil $live) (not (dig "metadata" "annotations" "checksum/pod" "" $live)) -}}
  {{- /* Earlier charts left this field to its default, and server-side apply cannot remove a field that it does not own. */ -}}
  {{- $patch := `[{"op":"remove","path":"/spec/updateStrategy/rollingUpdate"}]` -}}
  {{- include "quorate.refuse" (list "updateStrategy=OnDelete conflicts with a field that an earlier chart left. First run: kubectl --namespace %v patch statefulset %v --type=json --patch='%v'" $root.Release.Namespace $name $patch) -}}
{{- end -}}
{{- if and $live (not $isRolledOut) (eq $root.Values.updateStrategy "RollingUpdate") -}}
  {{- $pods := include "quorate.livePods" $root | fromJson -}}
  {{- $count := min $live.spec.replicas $root.Values.replicas | int -}}
  {{- $down := list -}}
  {{- $ignored := list -}}
  {{- range $ordinal := until $count -}}
    {{- $podName := printf "%s-%d" $name $ordinal -}}
    {{- $pod := get $pods $podName | default dict -}}
    {{- $isReady := false -}}
    {{- range dig "status" "conditions" list $pod -}}
      {{- $isReady = or $isReady (and (eq .type "Ready") (eq .status "True") (not $pod.metadata.deletionTimestamp)) -}}
    {{- end -}}
    {{- if $isReady }}{{ $ignored = $down }}{{ else }}{{ $down = append $down $podName }}{{ end -}}
  {{- end -}}
  {{- if and $ignored (ge (len $ignored) (min (include "quorate.tolerance" $root) (div (sub $count 1) 2))) -}}
    {{- fail (printf "This upgrade restarts the servers, which could cost the ensemble its quorum while these pods are not ready: %s. Repair them first. If the new values are the repair, upgrade with updateStrategy=OnDelete, delete those pods, and upgrade with updateStrategy=RollingUpdate once they are ready. (CHART_UPGRADE_UNSAFE)" (join ", " $ignored)) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/*
The `replicas` of autoscaled observers, or nothing. Kubernetes resets the field to 1 when Helm stops setting it, so the chart repeats
the current number. With server-side apply that ends once the autoscaler owns the field, because a rollback would conflict with it.
*/}}
{{- define "quorate.autoscaledReplicas" -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-observer" (include "quorate.name" .)) -}}
  {{- $isApplied := false -}}
  {{- $isScaled := false -}}
  {{- range .metadata.managedFields -}}
    {{- $isApplied = or $isApplied (eq .operation "Apply") -}}
    {{- $isScaled = or $isScaled (eq (get . "subresource") "scale") -}}
  {{- end -}}
  {{- if not (and $isApplied $isScaled) }}{{ int .spec.replicas }}{{ end -}}
{{- end -}}
{{- end -}}
