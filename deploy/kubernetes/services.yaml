# This headless service gives each pod the DNS name at which its peers reach it.
apiVersion: v1
kind: Service
metadata:
  name: dynamo-peers
spec:
  clusterIP: None
  # Names must resolve before the pods are ready, because a node becomes ready only after it has
  # reached its peers.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: dynamo
  ports:
    - { name: http, port: 9101 }
---
# This service routes clients to the nodes that are ready.
apiVersion: v1
kind: Service
metadata:
  name: dynamo
spec:
  selector:
    app.kubernetes.io/name: dynamo
  ports:
    - { name: http, port: 9101 }
