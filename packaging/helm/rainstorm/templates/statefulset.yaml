{{- if lt (int .Values.replicas) 3 }}{{ fail "replicas must be at least 3" }}{{ end }}
{{- $name := .Release.Name }}
{{- $domain := printf "%s-nodes.%s.svc.%s" $name .Release.Namespace .Values.clusterDomain }}
{{- $labels := dict "app.kubernetes.io/name" "rainstorm" "app.kubernetes.io/instance" $name | toJson }}
{{- $service := printf "%s.%s" $name .Release.Namespace }}
{{- $resources := deepCopy (default dict .Values.resources) }}
{{- with dig "requests" "memory" "" $resources }}{{ $resources = merge $resources (dict "limits" (dict "memory" .)) }}{{ end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ .Values.replicas }}
  # No node becomes ready alone.
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      labels: {{ $labels }}
    spec:
      serviceAccountName: {{ $name }}
      # The variables of a Service named rainstorm would look like settings.
      enableServiceLinks: false
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: {{ $labels }} } }
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        # A recursive chown at each start would make the directory look like a copy.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: rainstorm
          image: {{ required "set image to the one that you have pushed" .Values.image | quote }}
          args: [node, run]
          env:
            - name: RAINSTORM_NODE
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_IP
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
            - { name: RAINSTORM_LISTEN, value: {{ ternary "[$(POD_IP)]:7001" "$(POD_IP):7001" .Values.ipv6 | quote }} }
            - { name: RAINSTORM_API, value: "*:7080" }
            - { name: RAINSTORM_JOIN, value: "{{ $name }}-0.{{ $domain }}:7001,{{ $name }}-1.{{ $domain }}:7001,{{ $name }}-2.{{ $domain }}:7001" }
            - { name: RAINSTORM_TLS_NAMES, value: "{{ $name }},{{ $service }},{{ $service }}.svc,{{ $service }}.svc.{{ .Values.clusterDomain }},$(RAINSTORM_NODE).{{ $domain }}" }
            - { name: RAINSTORM_KEY_FILE, value: /etc/rainstorm/key/key }
            - { name: RAINSTORM_ADDRESS_CHANGES, value: "true" }
            {{- if .Values.etcd }}
            - { name: RAINSTORM_META_ETCD, value: {{ join "," .Values.etcd | quote }} }
            {{- else }}
            - { name: RAINSTORM_META_HOST, value: "{{ $name }}-0.{{ $domain }}:7001" }
            {{- end }}
            {{- if .Values.connectionsSecret }}
            - { name: RAINSTORM_CONNECTIONS, value: /etc/rainstorm/connections/connections.yaml }
            {{- end }}
            {{- range .Values.env }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - { name: https, containerPort: 7080 }
          startupProbe:
            httpGet: { path: /healthz, port: https, scheme: HTTPS }
            periodSeconds: 2
            failureThreshold: 900
          livenessProbe:
            httpGet: { path: /healthz, port: https, scheme: HTTPS }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: https, scheme: HTTPS }
            periodSeconds: 3
            timeoutSeconds: 3
          resources: {{ toJson $resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/rainstorm }
            - { name: tmp, mountPath: /tmp }
            - { name: key, mountPath: /etc/rainstorm/key, readOnly: true }
            {{- if .Values.connectionsSecret }}
            - { name: connections, mountPath: /etc/rainstorm/connections, readOnly: true }
            {{- end }}
      volumes:
        - { name: tmp, emptyDir: {} }
        - name: key
          secret: { secretName: {{ required "set keySecret to the name of a Secret with the entry `key`" .Values.keySecret | quote }}, defaultMode: 0440 }
        {{- if .Values.connectionsSecret }}
        - name: connections
          secret: { secretName: {{ .Values.connectionsSecret | quote }}, defaultMode: 0440 }
        {{- end }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources: { requests: { storage: {{ .Values.storage.size | quote }} } }
