# Three nodes, each with a volume of its own: `connect('quorate://quorate-0.quorate:7400,quorate-1.quorate:7400')` in the same namespace.
apiVersion: v1
kind: Service
metadata:
  name: quorate
  labels: { app: quorate }
spec:
  clusterIP: None
  # Nodes have to find each other before they are ready.
  publishNotReadyAddresses: true
  selector: { app: quorate }
  ports:
    - { name: client, port: 7400 }
    - { name: peer, port: 7500 }
    - { name: http, port: 7600 }
---
# A drain of machines takes one node at a time: with two down, no shard is served. This does not cover rollouts and deleted pods.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: quorate
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: quorate }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: quorate
spec:
  serviceName: quorate
  replicas: 3
  # The first nodes have to start together: none is ready before all have met, so that with OrderedReady the second would never come. A rollout
  # still goes one by one, and waits until the new pod is ready. But it does not check whether another pod is down: see that all are ready first
  # (`quorate health`).
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: quorate }
  template:
    metadata:
      labels: { app: quorate }
    spec:
      # Otherwise the service's name sets variables such as QUORATE_PORT.
      enableServiceLinks: false
      # QUORATE_STOP_TIMEOUT, two minutes, and a little more: a rollout does not check whether another pod is still receiving its copies, so
      # the pod that it stops waits for them.
      terminationGracePeriodSeconds: 150
      securityContext: { runAsNonRoot: true, runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000 }
      # Spread the pods, so that a lost machine costs only one node.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: { app: quorate }
      containers:
        - name: quorate
          image: quorate:0.7.0-dev
          args: [serve]
          env:
            - name: QUORATE_ID
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - { name: QUORATE_ADVERTISE, value: '$(QUORATE_ID).quorate:7400' }
            - { name: QUORATE_PEER_ADVERTISE, value: '$(QUORATE_ID).quorate:7500' }
            - { name: QUORATE_HTTP, value: '0.0.0.0:7600' }
            - name: QUORATE_BOOTSTRAP
              value: quorate-0=quorate-0.quorate:7500,quorate-1=quorate-1.quorate:7500,quorate-2=quorate-2.quorate:7500
            - { name: QUORATE_MAX_BYTES, value: 4GiB }
          ports:
            - { name: client, containerPort: 7400 }
            - { name: peer, containerPort: 7500 }
            - { name: http, containerPort: 7600 }
          livenessProbe:
            httpGet: { path: /healthz, port: http }
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 2
          securityContext:
            { readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          resources:
            # A node keeps below this limit: with less it has fewer entries in memory, and needs 512Mi at least. See "Memory" in
            # docs/operations/settings.md.
            requests: { cpu: '1', memory: 3Gi }
            limits: { memory: 3Gi }
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 20Gi }
