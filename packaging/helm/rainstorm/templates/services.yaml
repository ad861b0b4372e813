# Nodes find each other by these names before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: rainstorm, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
  ports:
    - { name: nodes, port: 7001 }
---
# An upload must stay with one node, so each client does.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
spec:
  sessionAffinity: ClientIP
  selector: { app.kubernetes.io/name: rainstorm, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
  ports:
    - { name: https, port: 7080, targetPort: https }
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .Release.Name }}
  annotations: {{ toJson .Values.serviceAccountAnnotations }}
automountServiceAccountToken: false
