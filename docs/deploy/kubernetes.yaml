# Three nodes, each with a volume and a worker of its own: see docs/operations/kubernetes.md.
# This Service gives each pod its name in the DNS.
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
    - { name: redis, port: 7450 }
    - { name: redis-cluster, port: 7460 }
    - { name: peer, port: 7500 }
    - { name: http, port: 7600 }
---
# The address for applications. It leaves out pods that are starting or stopping.
apiVersion: v1
kind: Service
metadata:
  name: quorate-client
  labels: { app: quorate }
spec:
  selector: { app: quorate }
  ports:
    - { name: client, port: 7400 }
    - { name: redis, port: 7450 }
    - { name: redis-cluster, port: 7460 }
---
# A drain of machines takes one node at a time: with two down, no shard is served. This does not cover rollouts, scaling and
# deleted pods.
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
  # Drain nodes before you lower this number: docs/operations/kubernetes.md, "Remove nodes".
  replicas: 3
  # The first nodes have to start together: none is ready before all have met, so that with OrderedReady the second would never come. A rollout
  # still goes one by one, and waits until the new pod is ready. But it does not check whether another pod is down: see that all are ready first
  # (`quorate health`).
  podManagementPolicy: Parallel
  # If pods are removed by mistake, their volumes may hold the copies that a shard needs for its majority.
  persistentVolumeClaimRetentionPolicy: { whenScaled: Retain, whenDeleted: Retain }
  selector:
    matchLabels: { app: quorate }
  template:
    metadata:
      labels: { app: quorate }
    spec:
      # Otherwise the service's name sets variables such as QUORATE_PORT.
      enableServiceLinks: false
      automountServiceAccountToken: false
      # QUORATE_STOP_TIMEOUT, two minutes, and a little more: a rollout does not check whether another pod is still receiving its copies, so
      # the pod that it stops waits for them.
      terminationGracePeriodSeconds: 150
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      # No two pods share a worker, so that a lost machine costs only one node.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app: quorate }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          # DoNotSchedule would rule out every worker that has no zone.
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: quorate }
      containers:
        - name: quorate
          image: quorate:0.13.0-dev
          args: [serve]
          env:
            - name: QUORATE_ID
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            # Kubernetes copies this label from the worker since 1.35. Without it, the value is empty and sets nothing.
            - name: POD_ZONE
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
            - { name: QUORATE_LABELS, value: 'zone=$(POD_ZONE)' }
            # Clients dial the advertised names, and only full names resolve in other namespaces.
            - { name: POD_DOMAIN, value: 'quorate.$(POD_NAMESPACE).svc.cluster.local' }
            - { name: QUORATE_ADVERTISE, value: '$(QUORATE_ID).$(POD_DOMAIN):7400' }
            - { name: QUORATE_PEER_ADVERTISE, value: '$(QUORATE_ID).$(POD_DOMAIN):7500' }
            # A cluster of 0.11.0 needs a step before its upgrade: docs/operations/tasks.md, "Open the Redis port".
            - { name: QUORATE_REDIS, value: '0.0.0.0:7450' }
            # This port is Redis Cluster: its keys are spread over all shards, and are not those of port 7450.
            - { name: QUORATE_REDIS_CLUSTER, value: '0.0.0.0:7460' }
            - { name: QUORATE_HTTP, value: '0.0.0.0:7600' }
            # Further pods join through these three, so the list stays the same when you add nodes.
            - name: QUORATE_BOOTSTRAP
              value: quorate-0=quorate-0.$(POD_DOMAIN):7500,quorate-1=quorate-1.$(POD_DOMAIN):7500,quorate-2=quorate-2.$(POD_DOMAIN):7500
            # No encryption and no authentication: only the NetworkPolicy below protects the nodes. Remove this line if you add TLS and tokens.
            - { name: QUORATE_INSECURE_NETWORK, value: 'true' }
            - { name: QUORATE_MAX_BYTES, value: 4GiB }
          ports:
            - { name: client, containerPort: 7400 }
            - { name: redis, containerPort: 7450 }
            - { name: redis-cluster, containerPort: 7460 }
            - { name: peer, containerPort: 7500 }
            - { name: http, containerPort: 7600 }
          # A pod is not ready until /readyz has passed once, so rollouts and drains wait for its copies. That can take long, and a restart
          # would not help, so the threshold is out of reach.
          startupProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 2
            failureThreshold: 1000000
          # Not /readyz: it fails at all nodes at once if their disks are full or one shard has no leader. The Service would then have no
          # pod left, although the nodes still serve most requests.
          readinessProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 2
          livenessProbe:
            httpGet: { path: /healthz, port: http }
            failureThreshold: 6
          securityContext:
            { readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          resources:
            # A node keeps below this limit: with less it has fewer entries in memory, and needs 512Mi at least. See "Memory" in
            # docs/operations/settings.md.
            requests: { cpu: '1', memory: 3Gi }
            limits: { memory: 3Gi }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
      volumes:
        # `quorate restore -` and `quorate import -` keep their input here, and the root file system is read-only.
        - { name: tmp, emptyDir: {} }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 20Gi }
---
# Only the nodes and labelled pods reach the nodes. A network plugin that does not enforce policies ignores this one without a warning.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: quorate
spec:
  podSelector:
    matchLabels: { app: quorate }
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: { app: quorate }
    # The empty namespaceSelector stands for all namespaces. Name yours there if you do not trust everybody who can label a pod.
    - from:
        - namespaceSelector: {}
          podSelector:
            matchLabels: { quorate-client: 'true' }
      ports: [{ port: 7400 }, { port: 7450 }, { port: 7460 }]
    - from:
        - namespaceSelector: {}
          podSelector:
            matchLabels: { quorate-monitor: 'true' }
      ports: [{ port: 7600 }]
