# /etc/quorate.yaml of the first of three machines. The others differ in `id`, `listen` and `peerListen`.
id: n1
data: /var/lib/quorate
listen: 10.0.0.1:7400
peerListen: 10.0.0.1:7500
# For Redis clients. A full database refuses writes unless the cluster gives it an eviction policy: see `quorate redis --help`.
# redis: 10.0.0.1:7450
# Health and metrics. For Prometheus on another machine, use an address that it can reach, for example 10.0.0.1:7600.
http: 127.0.0.1:7600
# No encryption and no authentication: 10.0.0.0/24 must be a private network.
insecureNetwork: true
bootstrap:
  n1: 10.0.0.1:7500
  n2: 10.0.0.2:7500
  n3: 10.0.0.3:7500
# The size limit of the whole cluster; without it nothing is evicted. It is read only when the cluster is formed.
# To change it later: quorate rebalance set --max-bytes 8GiB
maxBytes: 4GiB
