# Runs an experiment as an indexed Job, one shard in each pod. For a fuzz run, replace the first
# three arguments with `fuzz`. When the Job has ended, merge in a pod that mounts the same claim,
# also if the Job has failed: the merge reports what the shards have found.
#
#   dynamo experiment merge /results/shards/* --out /results/load-balance
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: dynamo-sweep
spec:
  # Pods on several machines write to this volume.
  accessModes: [ReadWriteMany]
  resources:
    requests: { storage: 1Gi }
---
apiVersion: batch/v1
kind: Job
metadata:
  name: dynamo-sweep
spec:
  completionMode: Indexed
  completions: 8 # must equal --shards
  parallelism: 4
  # The replacement of an evicted pod reuses the points that it finished, so the two must not run at
  # the same time.
  podReplacementPolicy: Failed
  # A killed shard is retried, and a failed shard does not stop the others. This needs Kubernetes
  # 1.29.
  backoffLimitPerIndex: 3
  podFailurePolicy:
    rules:
      # An eviction does not count as an attempt.
      - action: Ignore
        onPodConditions: [{ type: DisruptionTarget, status: "True" }]
      # Do not retry after exit code 1 (a fault was found) or 2 (a wrong argument): the result would
      # be the same.
      - action: FailIndex
        onExitCodes: { containerName: sweep, operator: In, values: [1, 2] }
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: sweep
          image: dynamo-simulator:0.8.0
          args:
            - experiment
            - run
            - load-balance
            - --shard=auto
            - --shards=8
            - --workers=1
            - --out=/results/shards/$(JOB_COMPLETION_INDEX)
          resources:
            requests: { cpu: "1", memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: results, mountPath: /results }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: results
          persistentVolumeClaim: { claimName: dynamo-sweep }
        - name: tmp
          emptyDir: {}
