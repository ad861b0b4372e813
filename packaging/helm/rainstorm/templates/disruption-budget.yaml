# An append needs two of a file's three replicas.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: rainstorm, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
