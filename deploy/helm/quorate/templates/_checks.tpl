{{/* Refuses values that cannot work together. values.schema.json checks each value by itself. */}}
{{- define "quorate.check" -}}
{{- $settings := include "quorate.settings" . | fromJson -}}
{{- range $check := list "Admin" "Addresses" "Ports" "Stores" "Directories" "Pod" "Join" "Restore" "Drain" "Resources" -}}
  {{- include (print "quorate.check" $check) (dict "root" $ "values" $.Values "settings" $settings) -}}
{{- end -}}
{{- end -}}

{{/* Takes a list of a format and its arguments. */}}
{{- define "quorate.refuse" -}}
{{- $message := first . -}}
{{- range rest . }}{{ $parts := regexSplit "%v" $message 2 }}{{ $message = print (first $parts) (toString .) (last $parts) }}{{ end -}}
{{- fail (printf "%s (CHART_VALUE_INVALID)" $message) -}}
{{- end -}}

{{- define "quorate.checkAdmin" -}}
{{- with get .settings "admin.enableServer" -}}
  {{- if not (or (include "quorate.isOn" (list $.settings "admin.enableServer")) (contains "$(" .value)) -}}
    {{- include "quorate.refuse" (list "%v turns the admin server off, but the pods' probes need it. Remove the key. To refuse changes over HTTP, set quorate.admin.readOnly." .origin) -}}
  {{- end -}}
{{- end -}}
{{- if and (include "quorate.forcesHttps" .root) (include "quorate.isOn" (list .settings "admin.needClientAuth")) -}}
  {{- include "quorate.refuse" (list "%v with admin.forceHttps shuts out the pods' probes, which have no certificate. Remove one of the two keys." (get .settings "admin.needClientAuth").origin) -}}
{{- end -}}
{{- end -}}

{{- define "quorate.checkAddresses" -}}
{{- $podCount := add .values.replicas .values.observers.replicas (.values.observers.autoscaling.enabled | default false | ternary 1 0) -}}
{{- range pick .settings "admin.serverAddress" "clientPortAddress" "secureClientPortAddress" -}}
  {{- $isLoopback := regexMatch "(?i)^\\[?(localhost|(::ffff:)?127\\.[0-9.]+|[0:]+:0*1)\\]?$" .value -}}
  {{- $isFixed := not (regexMatch "^\\[?[0.:]*\\]?$|\\$\\(" .value) -}}
  {{- if or $isLoopback (and $isFixed (gt $podCount 1)) -}}
    {{- include "quorate.refuse" (list "%v is %v, but probes, clients and other servers connect to the address of each pod. Remove the key." .origin (quote .value)) -}}
  {{- end -}}
{{- end -}}
{{- $host := printf "%s-observer-99.%s" (include "quorate.name" .root) (include "quorate.domain" .root) -}}
{{- if gt (len $host) 253 -}}
  {{- include "quorate.refuse" (list "clusterDomain makes host names such as %v longer than 253 characters. Set it to the DNS domain of the cluster." $host) -}}
{{- end -}}
{{- end -}}

{{- define "quorate.checkPorts" -}}
{{- $ports := dict "ports.quorum" .values.ports.quorum "ports.election" .values.ports.election -}}
{{- range $key, $name := dict "clientPort" "client" "secureClientPort" "secureClient" "admin.serverPort" "admin" -}}
  {{- with get $.settings $key -}}
    {{- if and (ne .value (get $.values.ports $name | toString)) (not (contains "$(" .value)) -}}
      {{- include "quorate.refuse" (list "%v moves a port that the probes and Services use. Set ports.%v instead." .origin $name) -}}
    {{- end -}}
    {{- $_ := set $ports (print "ports." $name) (get $.values.ports $name) -}}
  {{- end -}}
{{- end -}}
{{- if dig "metricsProvider.className" "value" "" .settings | hasSuffix "PrometheusMetricsProvider" -}}
  {{- $_ := set $ports "metricsProvider.httpPort" (dig "metricsProvider.httpPort" "value" 7000 .settings) -}}
{{- end -}}
{{- with get .settings "observerMasterPort" }}{{ $_ := set $ports .origin .value }}{{ end -}}
{{- $nameByPort := dict -}}
{{- range $name, $port := $ports -}}
  {{- if and (int $port) (hasKey $nameByPort (toString $port)) -}}
    {{- include "quorate.refuse" (list "%v and %v are both %v. Give each a port of its own." (get $nameByPort (toString $port)) $name $port) -}}
  {{- end -}}
  {{- $_ := set $nameByPort (toString $port) $name -}}
{{- end -}}
{{- end -}}

{{- define "quorate.checkStores" -}}
{{- /* These sources may hold settings that the chart cannot see. */ -}}
{{- $hasOtherSources := false -}}
{{- range .values.extraEnv -}}
  {{- $hasOtherSources = or $hasOtherSources (eq .name "ZOOCFGDIR") (and (regexMatch "FLAGS$|OPT(ION)?S$" .name) (or .valueFrom (regexMatch "(^|\\s)(\\$\\(|@|-XX:VMOptionsFile)" (default "" .value)))) -}}
{{- end -}}
{{- range .values.extraVolumeMounts }}{{ $hasOtherSources = or $hasOtherSources (hasPrefix "/conf/" .mountPath) }}{{ end -}}
{{- $admin := include "quorate.adminStores" .root -}}
{{- range $key, $use := dict "sslQuorum" "quorum" "portUnification" "quorum" "client.portUnification" "client" "admin.forceHttps" $admin "admin.portUnification" $admin -}}
  {{- $store := eq $use "quorum" | ternary "ssl.quorum.keyStore.location" "ssl.keyStore.location" -}}
  {{- if and (include "quorate.isOn" (list $.settings $key)) (not (hasKey $.settings $store)) (not $hasOtherSources) -}}
    {{- include "quorate.refuse" (list "%v needs a certificate. Set tls.%v.secretName." (get $.settings $key).origin $use) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "quorate.checkDirectories" -}}
{{- with get .settings "datadir.autocreate" -}}
  {{- if and (has (lower .value) (list "false" "no")) (or $.root.Release.IsInstall $.values.observers.replicas $.values.observers.autoscaling.enabled) -}}
    {{- include "quorate.refuse" (list "%v keeps a pod with an empty volume from starting. Remove the key." .origin) -}}
  {{- end -}}
{{- end -}}
{{- $writable := list "/data/" "/dev/" -}}
{{- if include "quorate.hasBackupVolume" .root }}{{ $writable = append $writable "/backup/" }}{{ end -}}
{{- range .values.extraVolumeMounts -}}
  {{- if not .readOnly }}{{ $writable = append $writable (printf "%s/" (clean .mountPath)) }}{{ end -}}
{{- end -}}
{{- $paths := pick .settings "dataDir" "dataLogDir" "quorate.backup.dir" -}}
{{- if dig "quorate.backup.dir" "value" "" $paths | hasPrefix "s3://" }}{{ $_ := unset $paths "quorate.backup.dir" }}{{ end -}}
{{- if and (include "quorate.isOn" (list .settings "audit.enable")) (.values.securityContext).readOnlyRootFilesystem -}}
  {{- $_ := merge $paths (pick .settings "quorate.audit.file") -}}
{{- end -}}
{{- range $setting := $paths -}}
  {{- $isOnVolume := or (not .value) (hasPrefix "$(" .value) -}}
  {{- range $writable }}{{ $isOnVolume = or $isOnVolume (hasPrefix . (printf "%s/" (printf "/%s" $setting.value | clean))) }}{{ end -}}
  {{- if not $isOnVolume -}}
    {{- include "quorate.refuse" (list "%v is %v, which is not on a writable volume. Choose a path below /data or in extraVolumeMounts." .origin (quote .value)) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "quorate.checkPod" -}}
{{- range .values.extraArgs -}}
  {{- if regexMatch "^(--(check|help|stop-with-stdin|bootstrap)|(--set=)?quorate\\.bootstrap=true)$" . -}}
    {{- include "quorate.refuse" (list "extraArgs contains %v, with which the pods would not run as one ensemble. Remove it." .) -}}
  {{- end -}}
{{- end -}}
{{- range .values.extraEnv -}}
  {{- if and (has .name (list "POD_NAME" "POD_COMPONENT")) (not (and (eq .name "POD_NAME") (eq (((.valueFrom).fieldRef).fieldPath | toString) "metadata.name"))) -}}
    {{- include "quorate.refuse" (list "extraEnv sets %v, which the chart's scripts depend on. Choose another name." .name) -}}
  {{- end -}}
{{- end -}}
{{- $volumes := list "data" "config" "join" -}}
{{- $paths := list "/data" "/conf" "/run/quorate/join" -}}
{{- if include "quorate.adminSecretName" .root -}}
  {{- $volumes = append $volumes "administrator" -}}
  {{- $paths = append $paths "/run/quorate/administrator" -}}
{{- end -}}
{{- if include "quorate.hasBackupVolume" .root -}}
  {{- $volumes = append $volumes "backup" -}}
  {{- $paths = append $paths "/backup" -}}
{{- end -}}
{{- range $use, $tls := .values.tls -}}
  {{- if $tls.secretName -}}
    {{- $volumes = append $volumes (print "tls-" $use) -}}
    {{- $paths = append $paths (print "/run/quorate/tls-" $use) -}}
  {{- end -}}
{{- end -}}
{{- range .values.extraVolumes -}}
  {{- if has .name $volumes -}}
    {{- include "quorate.refuse" (list "extraVolumes has the name %v, which another volume of the pod has. Choose another name." .name) -}}
  {{- end -}}
  {{- $volumes = append $volumes .name -}}
{{- end -}}
{{- range .values.extraVolumeMounts -}}
  {{- if not (has .name $volumes) -}}
    {{- include "quorate.refuse" (list "extraVolumeMounts names the volume %v, which does not exist. Add it to extraVolumes." .name) -}}
  {{- else if has (clean .mountPath) $paths -}}
    {{- include "quorate.refuse" (list "extraVolumeMounts uses the path %v, where another volume is mounted. Choose another path." .mountPath) -}}
  {{- end -}}
  {{- $paths = append $paths (clean .mountPath) -}}
{{- end -}}
{{- $security := dict -}}
{{- range list .values.podSecurityContext .values.securityContext -}}
  {{- range $key, $value := . }}{{ $_ := set $security $key $value }}{{ end -}}
{{- end -}}
{{- if and $security.runAsNonRoot (eq (toString $security.runAsUser) "0") -}}
  {{- include "quorate.refuse" (list "runAsUser is 0, but runAsNonRoot is true. Change one of them in podSecurityContext or securityContext.") -}}
{{- end -}}
{{- end -}}

{{/* Servers that have data ignore a restore, and a value that stays on would keep pod 0 from replacing a lost volume. */}}
{{- define "quorate.checkRestore" -}}
{{- if .values.restore.enabled -}}
  {{- if not .values.backup.enabled -}}
    {{- include "quorate.refuse" (list "restore.enabled needs the backups. Set backup.enabled.") -}}
  {{- end -}}
  {{- range (lookup "v1" "PersistentVolumeClaim" .root.Release.Namespace "").items -}}
    {{- if regexMatch (printf "^data-%s-\\d+$" (include "quorate.name" $.root)) .metadata.name -}}
      {{- include "quorate.refuse" (list "restore.enabled needs new volumes, but the claim %v exists. To restore, set replicas=0, keep a copy of the volumes, and delete the servers' claims first. If the restore has finished, set restore.enabled=false." .metadata.name) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "quorate.checkJoin" -}}
{{- if and .values.join .values.restore.enabled -}}
  {{- include "quorate.refuse" (list "restore.enabled creates a new ensemble, but join names the existing one at %v. Remove one of them." .values.join) -}}
{{- else if and .values.join (not .values.joinSecret.existingSecret) -}}
  {{- include "quorate.refuse" (list "join needs the join secret of the ensemble at %v. Set joinSecret.existingSecret." .values.join) -}}
{{- end -}}
{{- end -}}

{{- define "quorate.checkDrain" -}}
{{- with get .settings "quorate.drainTimeout" -}}
  {{- $neededSeconds := add (div (add (int .value) 999) 1000) 5 -}}
  {{- if gt $neededSeconds (int $.values.terminationGracePeriodSeconds) -}}
    {{- include "quorate.refuse" (list "%v is %v ms, so Kubernetes would kill a server during its drain. Set terminationGracePeriodSeconds to at least %v." .origin .value $neededSeconds) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "quorate.checkResources" -}}
{{- $values := .values -}}
{{- $autoscaling := $values.observers.autoscaling -}}
{{- $resourcesByName := dict "resources" $values.resources -}}
{{- if or $autoscaling.enabled $values.observers.replicas -}}
  {{- $_ := set $resourcesByName "observers.resources" $values.observers.resources -}}
{{- end -}}
{{- range $name, $resources := $resourcesByName -}}
  {{- range $kind, $limit := ($resources).limits -}}
    {{- $request := get ($resources.requests | default dict) $kind -}}
    {{- $most := include "quorate.quantity" $limit | float64 -}}
    {{- if and $most (gt (include "quorate.quantity" $request | float64) $most) -}}
      {{- include "quorate.refuse" (list "%v.limits.%v (%v) is less than %v.requests.%v (%v). Lower the request or raise the limit." $name $kind $limit $name $kind $request) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- if $autoscaling.enabled -}}
  {{- if gt (int $autoscaling.minReplicas) (int $autoscaling.maxReplicas) -}}
    {{- include "quorate.refuse" (list "observers.autoscaling.minReplicas (%v) must not exceed maxReplicas (%v)." $autoscaling.minReplicas $autoscaling.maxReplicas) -}}
  {{- end -}}
  {{- with $values.observers -}}
    {{- if and (eq $autoscaling.metric "cpu") (not (or ((.resources).requests).cpu ((.resources).limits).cpu)) -}}
      {{- include "quorate.refuse" (list "observers.autoscaling.metric is cpu, which is measured against the pods' request. Set observers.resources.requests.cpu.") -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* The number that a Kubernetes quantity such as 250m or 1Gi stands for. */}}
{{- define "quorate.quantity" -}}
{{- $unit := regexFind "[A-Za-z]+$" (toString .) -}}
{{- $factors := dict "" 1 "m" 0.001 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 -}}
{{- mulf (toString . | trimSuffix $unit) (get $factors $unit) -}}
{{- end -}}
