# With N=3, R=2 and W=2, every key stays available while one of its owners is down.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: dynamo
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: dynamo
