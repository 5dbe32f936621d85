{{/* The pod template of both StatefulSets. Takes a list of the root context and "server" or "observer". */}}
{{- define "quorate.pod" -}}
{{- $root := first . -}}
{{- $component := last . -}}
{{- $values := $root.Values -}}
{{- $isServer := eq $component "server" -}}
{{- $adminSecret := include "quorate.adminSecretName" $root -}}
{{- $selector := include "quorate.selector" $root | fromYaml | merge (dict "app.kubernetes.io/component" $component) -}}
metadata:
  labels:
    {{- merge (dict) $selector $values.podLabels | toYaml | nindent 4 }}
  {{- with $values.podAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  serviceAccountName: {{ include "quorate.name" $root | quote }}
  automountServiceAccountToken: {{ $isServer }}
  enableServiceLinks: false
  terminationGracePeriodSeconds: {{ int $values.terminationGracePeriodSeconds }}
  securityContext:
    {{- toYaml $values.podSecurityContext | nindent 4 }}
  {{- $pullSecrets := $values.image.pullSecrets | default list }}
  {{- range ($values.global).imagePullSecrets }}
    {{- $name := . }}
    {{- if kindIs "map" . }}{{ $name = .name }}{{ end }}
    {{- $pullSecrets = append $pullSecrets $name | compact | uniq }}
  {{- end }}
  {{- with $pullSecrets }}
  imagePullSecrets:
    {{- range . }}
    - name: {{ quote . }}
    {{- end }}
  {{- end }}
  {{- include "quorate.scheduling" (list $values $selector) | nindent 2 }}
  containers:
    - name: quorate
      image: {{ printf "%s:%s" (include "quorate.imageRepository" $root) (default $root.Chart.AppVersion $values.image.tag) | quote }}
      imagePullPolicy: {{ $values.image.pullPolicy | default (eq (toString $values.image.tag) "latest" | ternary "Always" "IfNotPresent") }}
      command: [node, /conf/start.mjs]
      {{- with concat ($adminSecret | empty | ternary list (list "--set" "quorate.adminPasswordFile=/run/quorate/administrator/password")) ($values.extraArgs | default list) }}
      args:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      env:
        {{- /* Server-side apply refuses a name that occurs twice. */}}
        {{- $fields := dict "POD_NAME" "metadata.name" "POD_ZONE" "metadata.labels['topology.kubernetes.io/zone']" }}
        {{- range $values.extraEnv }}{{ $_ := unset $fields .name }}{{ end }}
        {{- range $name, $field := $fields }}
        - name: {{ $name }}
          valueFrom:
            fieldRef:
              fieldPath: {{ $field }}
        {{- end }}
        - name: POD_COMPONENT
          value: {{ $component }}
        {{- with $values.extraEnv }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with $values.backup.existingSecret }}
      envFrom:
        - secretRef: { name: {{ quote . }} }
      {{- end }}
      ports:
        {{- range $name, $port := include "quorate.clientPorts" $root | fromYaml }}
        - name: {{ $name }}
          containerPort: {{ $port }}
        {{- end }}
        - name: quorum
          containerPort: {{ $values.ports.quorum }}
        - name: election
          containerPort: {{ $values.ports.election }}
        - name: admin
          containerPort: {{ $values.ports.admin }}
      {{- $scheme := include "quorate.forcesHttps" $root | empty | ternary "HTTP" "HTTPS" }}
      {{- /* A server that fails these probes hangs, and must not get the whole grace period. */}}
      {{- $killAfterSeconds := min 60 $values.terminationGracePeriodSeconds }}
      startupProbe:
        httpGet: { path: /livez, port: admin, scheme: {{ $scheme }} }
        periodSeconds: 2
        timeoutSeconds: 2
        {{- /* Pod 0 answers no probe until it has restored the backup. */}}
        failureThreshold: {{ $values.restore.enabled | default false | ternary 43200 300 }}
        terminationGracePeriodSeconds: {{ $killAfterSeconds }}
      livenessProbe:
        httpGet: { path: /livez, port: admin, scheme: {{ $scheme }} }
        periodSeconds: 10
        timeoutSeconds: 5
        failureThreshold: 6
        terminationGracePeriodSeconds: {{ $killAfterSeconds }}
      readinessProbe:
        httpGet: { path: /readyz, port: admin, scheme: {{ $scheme }} }
        periodSeconds: 2
        timeoutSeconds: 2
        failureThreshold: 3
      lifecycle:
        preStop:
          exec:
            command: [node, /conf/stop.mjs]
      resources:
        {{- toYaml (ternary $values.resources $values.observers.resources $isServer) | nindent 8 }}
      securityContext:
        {{- toYaml $values.securityContext | nindent 8 }}
      terminationMessagePolicy: FallbackToLogsOnError
      volumeMounts:
        - { name: data, mountPath: /data }
        - { name: config, mountPath: /conf, readOnly: true }
        - { name: join, mountPath: /run/quorate/join, readOnly: true }
        {{- if $adminSecret }}
        - { name: administrator, mountPath: /run/quorate/administrator, readOnly: true }
        {{- end }}
        {{- if include "quorate.hasBackupVolume" $root }}
        - { name: backup, mountPath: /backup }
        {{- end }}
        {{- range $use, $tls := $values.tls }}
        {{- if $tls.secretName }}
        - { name: tls-{{ $use }}, mountPath: /run/quorate/tls-{{ $use }}, readOnly: true }
        {{- end }}
        {{- end }}
        {{- with $values.extraVolumeMounts }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumes:
    {{- if not $isServer }}
    - name: data
      emptyDir: {}
    {{- end }}
    - name: config
      configMap:
        name: {{ include "quorate.name" $root }}{{ include "quorate.configSuffix" $root }}
    - name: join
      secret:
        secretName: {{ include "quorate.joinSecretName" $root | quote }}
        defaultMode: 288 # 0440
        items:
          - { key: {{ quote $values.joinSecret.key }}, path: secret }
    {{- if $adminSecret }}
    - name: administrator
      secret:
        secretName: {{ quote $adminSecret }}
        defaultMode: 288 # 0440
        items:
          - { key: {{ quote $values.administrator.key }}, path: password }
    {{- end }}
    {{- if include "quorate.hasBackupVolume" $root }}
    - name: backup
      persistentVolumeClaim:
        claimName: {{ $values.backup.existingClaim | default (printf "%s-backup" (include "quorate.name" $root)) | quote }}
    {{- end }}
    {{- range $use, $tls := $values.tls }}
    {{- if $tls.secretName }}
    - name: tls-{{ $use }}
      secret:
        secretName: {{ quote $tls.secretName }}
        defaultMode: 288 # 0440
        items:
          - { key: {{ quote $tls.keyStoreKey }}, path: key-store }
          - { key: {{ quote $tls.trustStoreKey }}, path: trust-store }
    {{- end }}
    {{- end }}
    {{- with $values.extraVolumes }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end -}}

{{/* Where the pods run. Takes a list of the values and the pods' labels. */}}
{{- define "quorate.scheduling" -}}
{{- $values := first . -}}
{{- $labelSelector := dict "matchLabels" (last .) -}}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $labelSelector -}}
topologySpreadConstraints:
  {{- range $values.topologySpreadConstraints }}
  {{- deepCopy . | merge (dict "labelSelector" (default $labelSelector .labelSelector)) | list | toYaml | nindent 2 }}
  {{- else }}
  - topologyKey: topology.kubernetes.io/zone
    maxSkew: 1
    whenUnsatisfiable: ScheduleAnyway
    labelSelector:
      {{- toYaml $labelSelector | nindent 6 }}
  {{- end }}
{{- if $values.affinity }}
affinity:
  {{- toYaml $values.affinity | nindent 2 }}
{{- else if eq (toString $values.antiAffinity) "hard" }}
affinity:
  podAntiAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      {{- list $term | toYaml | nindent 6 }}
{{- else if eq (toString $values.antiAffinity) "soft" }}
affinity:
  podAntiAffinity:
    preferredDuringSchedulingIgnoredDuringExecution:
      {{- list (dict "weight" 100 "podAffinityTerm" $term) | toYaml | nindent 6 }}
{{- end }}
{{- range $key := list "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $values $key }}
{{ dict $key . | toYaml }}
{{- end }}
{{- end }}
{{- end -}}
