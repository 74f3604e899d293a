// Ends sharded subscriptions whose slot has gone to another node (docs/guide/pubsub.md, "Sharded channels").
//
// After a change of the slot map, ioredis subscribes at the new node, and expects the old node to end the subscription as Redis does. The
// other libraries keep their one subscription, which goes on working here. A `sunsubscribe` could only make them lose messages.
import { bufferOf } from '@quorate/commands'
import { slotOf } from '@quorate/protocol'
import { GRACE_MS } from '../cluster/cluster-client.ts'
import type { SlotHistory } from '../cluster/slot-history.ts'
import { hasSlot } from '../cluster/topology.ts'
import { nameOf } from '../keyspace/key-read.ts'
import type { Subscriber } from '../pubsub/subscriber.ts'

/**
 * How long a slot map must be unchanged. ioredis reloads the map from any node, and subscribes again only if that map differs, so all nodes
 * need the time to hear of the change. It exceeds the grace period, so that a busy client has subscribed at the new node by then.
 */
const SETTLE_MS = GRACE_MS + 500
/** The most subscriptions that one check ends, so that it does not delay heartbeats. */
const ENDED_MAX = 2_000

interface SubscribedConnection {
  readonly client: { readonly name: string; readonly libraryMajor: number }
  readonly subscriber: Subscriber
}

export class MovedChannels {
  readonly #history: SlotHistory
  /** The version of the slot map that `#moved` describes. */
  #version = -1
  /**
   * The moved channels that each subscriber had when the map settled. A later subscription stays: its client may have a newer map from a
   * node that noticed an outage first, and would not subscribe again.
   */
  #moved = new WeakMap<Subscriber, { readonly names: ReadonlySet<string>; readonly isAll: boolean }>()

  constructor(history: SlotHistory) {
    this.#history = history
  }

  /** The history must be up to date. */
  check(connections: readonly SubscribedConnection[], now: number): void {
    const { version, changedAt, former } = this.#history
    if (former.length === 0 || now - changedAt < SETTLE_MS) return
    if (version !== this.#version) this.#findMoved(connections)
    let ended = 0
    for (const { subscriber } of connections) {
      const moved = this.#moved.get(subscriber)
      if (moved === undefined) continue
      // After a reload, ioredis repeats SSUBSCRIBE for the channels that stay here. Until then it has no other subscription to rely on.
      const mayHaveReloaded = subscriber.shardedAt >= changedAt - SETTLE_MS || moved.isAll
      if (!mayHaveReloaded) continue
      for (const name of subscriber.client.names('sharded')) {
        if (!moved.names.has(nameOf(bufferOf(name)))) continue
        const [left = 0] = subscriber.client.unsubscribe('sharded', [name])
        subscriber.push(['sunsubscribe', bufferOf(name), left])
        ended += 1
        if (ended >= ENDED_MAX) return
      }
      this.#moved.delete(subscriber)
    }
  }

  #findMoved(connections: readonly SubscribedConnection[]): void {
    const { version, current, former } = this.#history
    // A slot that this node never had may be its own in the map of a node that cannot reach a peer.
    const hasMoved = (slot: number): boolean =>
      !hasSlot(current, slot) && former.some(({ ranges }) => hasSlot(ranges, slot))
    this.#version = version
    this.#moved = new WeakMap()
    for (const { client, subscriber } of connections) {
      if (!subscribesAgain(client)) continue
      const all = subscriber.client.names('sharded')
      const names = new Set(
        all.filter((name) => hasMoved(slotOf(name))).map((name) => nameOf(bufferOf(name))),
      )
      if (names.size > 0) this.#moved.set(subscriber, { names, isAll: names.size === all.length })
    }
  }
}

/** Only the cluster client of ioredis gives a connection this name. Version 5 treats an unrequested `sunsubscribe` as a fatal error. */
function subscribesAgain({ name, libraryMajor }: SubscribedConnection['client']): boolean {
  return name.startsWith('ioredis-cluster(ssubscriber)') && libraryMajor >= 6
}
