// Moves the clients of a port away from a failed node (docs/internals/redis-port.md, "Failure detection").
//
// An election does not isolate a node, nor does one dead shard among several. An isolated node answers PING (except from a subscriber)
// and CLUSTER SLOTS, SHARDS and NODES with CLUSTERDOWN, so that a cluster client asks another node. INFO, ROLE and HELLO show a replica
// whose master is down, CLUSTER INFO says `cluster_state:fail`, and SENTINEL names no master. The node still accepts connections, and
// AUTH, HELLO, INFO and pub/sub go on. Commands on keys fail with ERR (docs/internals/redis-errors.md).
//
// After seven seconds of a node's silence, each other node sends `+switch-master` to the subscribers of that exact channel. It cannot tell
// which node a subscriber uses. Some libraries, such as ioredis, therefore reconnect even if their own node is healthy.
//
// Every 250 ms a port asks its node whether it reaches the leader of any shard. For a shard without a replica here, contact with the
// majority of its nodes counts. An isolated node closes each connection once no command is in flight, because a client would repeat a write
// that has no reply.
//
// Load balancers and Sentinel clients know only Redis's checks, so an isolated node looks like a replica without its master. The port
// does not follow `/readyz`, which fails during each election and for one dead shard: all nodes would drop their clients together, for no
// gain. It keeps listening, because operators need INFO, pub/sub needs no leader, and clients of a dead cluster would connect in a loop.
//
// A node that hears its peers counts as healthy even if a firewall keeps it from their client ports.
import type { ClusterContact } from '@quorate/protocol'
import { FailureDetector } from '../cluster/failure-detector.ts'
import type { TopologyDeps } from '../cluster/topology.ts'
import { switchMasterMessage } from '../commands/sentinel.ts'
import type { RespConnection } from './connection.ts'

export interface FailoverDeps {
  readonly contact: ClusterContact
  readonly connections: ReadonlySet<RespConnection>
  readonly masters: readonly string[]
  readonly endpointOf: TopologyDeps['endpointOf']
  readonly isolationChanged: (isIsolated: boolean) => void
}

export class Failover {
  readonly #detector: FailureDetector
  /** The connections from before the isolation that are still open. Later ones stay, or their clients would connect in a loop. */
  readonly #draining = new Set<RespConnection>()

  constructor({ contact, connections, masters, endpointOf, isolationChanged }: FailoverDeps) {
    this.#detector = new FailureDetector(contact, {
      isolationChanged: (isIsolated) => {
        isolationChanged(isIsolated)
        for (const connection of isIsolated ? connections : this.#draining) connection.drain(isIsolated)
        this.#draining.clear()
        if (isIsolated) for (const connection of connections) this.#draining.add(connection)
      },
      peerFailed: (peer, own) => {
        for (const name of masters) {
          const message = switchMasterMessage(name, endpointOf(peer), endpointOf(own))
          for (const { subscriber } of connections) subscriber.announce(message)
        }
      },
    })
  }

  get isIsolated(): boolean {
    return this.#detector.isIsolated
  }

  /** The owner calls this every `CHECK_MS`. */
  check(): void {
    this.#detector.check()
    for (const connection of this.#draining) if (connection.closeIfIdle()) this.#draining.delete(connection)
  }
}
