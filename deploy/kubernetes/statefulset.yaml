# Needs the image of ../Dockerfile, and a secret:
#   kubectl create secret generic dynamo --from-file=secret --from-file=token
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: dynamo
spec:
  # Apply this file with apply.sh, which fills in the cluster's present number. Kubernetes refuses
  # -1, so that a plain `kubectl apply` cannot shrink a cluster that has grown.
  replicas: -1
  serviceName: dynamo-peers
  # The founders are not ready until `dynamo admin init` has reached all of them, so no pod may wait
  # for another.
  podManagementPolicy: Parallel
  # A change of this file restarts no pod: run roll.sh after it. With Parallel, Kubernetes' own
  # rolling update would stop a second pod while one is down.
  updateStrategy:
    type: OnDelete
    # Clears the default of a StatefulSet that had a rolling update, or `kubectl apply` would fail.
    rollingUpdate: null
  # roll.sh gives a restarted node this long to receive its hints before the next one stops.
  minReadySeconds: 15
  selector:
    matchLabels:
      app.kubernetes.io/name: dynamo
  template:
    metadata:
      labels:
        app.kubernetes.io/name: dynamo
    spec:
      # Kubernetes would set DYNAMO_* variables for the service `dynamo`, and the node would mistake
      # them for settings.
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          # Without this, a tainted control-plane machine counts as having no pods, so no other
          # machine may get a second pod.
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: dynamo
      containers:
        - name: node
          image: dynamo-simulator:0.8.0
          args: [node, --log-format, json]
          env:
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: DYNAMO_ID
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: DYNAMO_URL
              value: http://$(DYNAMO_ID).dynamo-peers.$(NAMESPACE).svc:9101
            # The founding nodes. Do not change this list when the cluster grows.
            - name: DYNAMO_PEERS
              value: "dynamo-0=http://dynamo-0.dynamo-peers.$(NAMESPACE).svc:9101,\
                dynamo-1=http://dynamo-1.dynamo-peers.$(NAMESPACE).svc:9101,\
                dynamo-2=http://dynamo-2.dynamo-peers.$(NAMESPACE).svc:9101"
            # If this optional ConfigMap exists, a node refuses the volume of another cluster, and
            # `admin init` creates no new one.
            - name: DYNAMO_CLUSTER_ID
              valueFrom: { configMapKeyRef: { name: dynamo, key: cluster-id, optional: true } }
            - { name: DYNAMO_SECRET_FILE, value: /etc/dynamo/secret }
            - { name: DYNAMO_KV_TOKEN_FILE, value: /etc/dynamo/token }
          ports:
            - { name: http, containerPort: 9101 }
          # Starting can take long, because a node reads its whole store. The probes that restart a
          # pod do not depend on its peers.
          startupProbe:
            httpGet: { path: /health, port: http }
            periodSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet: { path: /health, port: http }
            timeoutSeconds: 5
            failureThreshold: 6
          # roll.sh waits until the new pod has reached a quorum. The pod stays ready if peers fail
          # later.
          readinessProbe:
            httpGet: { path: "/ready?started", port: http }
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            # A node derives its maximum number of keys from this memory limit.
            limits: { memory: 1Gi }
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: credentials, mountPath: /etc/dynamo, readOnly: true }
      volumes:
        - name: credentials
          secret: { secretName: dynamo }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
