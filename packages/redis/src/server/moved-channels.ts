// Ends sharded subscriptions that their client has replaced at another node (docs/guide/pubsub.md, "Sharded channels").
//
// After a change of the slot map, ioredis subscribes at the new node, and expects the old node to end the subscription as Redis does. The
// other libraries keep their one subscription, which goes on working here. A `sunsubscribe` could only make them lose messages.
//
// Clients are known only by host and name. If only some clients of one name have subscribed again, the others are made to reload, and a
// client that started after the change can be mistaken for an older one. A subscription that begins here after the change stays until the
// next change. If a client unsubscribes while it has both subscriptions, only the new node hears of it, and this node goes on sending.
import { bufferOf, slotOf } from '@quorate/protocol'
import { GRACE_MS } from '../cluster/cluster-client.ts'
import type { SlotHistory } from '../cluster/slot-history.ts'
import { hasSlot } from '../cluster/topology.ts'
import type { ShardedSubscriptions } from '../peers/sharded-subscriptions.ts'
import type { Subscriber } from '../pubsub/subscriber.ts'

/**
 * How long a slot map must be unchanged. ioredis reloads the map from any node, and subscribes again only if that map differs, so all nodes
 * need the time to hear of the change. A client that was asked to reload gets as long to subscribe again.
 */
const SETTLE_MS = GRACE_MS + 500
/** A request ends at this many subscriptions, so that it does not delay heartbeats, or at this many bytes, so that it fits a message. */
const ASKED_MAX = 2_000
const ASKED_BYTES_MAX = 262_144
/** An idle client may never subscribe again, so the pause between questions grows with the time since it could have, up to a minute. */
const PAUSE_SHARE = 0.1
const PAUSE_MS_MAX = 60_000

interface SubscribedConnection {
  readonly client: { readonly address: string; readonly name: string; readonly libraryVersion: string }
  readonly subscriber: Subscriber
}

interface Moved {
  /** In Latin-1. */
  readonly names: Set<string>
  /** True if another channel stays at this node. After a reload, ioredis repeats SSUBSCRIBE for such a channel. */
  readonly hasStayingChannel: boolean
  /** The time of the first check after the node last asked the client to reload its slots. It is `Infinity` until that check. */
  reloadRequestedAt: number
}

export class MovedChannels {
  readonly #history: SlotHistory
  readonly #connections: Iterable<SubscribedConnection>
  readonly #subscriptions: ShardedSubscriptions
  /** The version of the slot map that `#moved` describes. */
  #version = -1
  /**
   * The moved channels that each connection had when the map settled. A later subscription stays: its client may have a newer map from a
   * node that noticed an outage first, and would not subscribe again.
   */
  readonly #moved = new Map<SubscribedConnection, Moved>()
  #isAsking = false
  #askedAt = -Infinity

  constructor(
    history: SlotHistory,
    connections: Iterable<SubscribedConnection>,
    subscriptions: ShardedSubscriptions,
  ) {
    this.#history = history
    this.#connections = connections
    this.#subscriptions = subscriptions
    subscriptions.ports.add(this.#countOwn)
  }

  close(): void {
    this.#subscriptions.ports.delete(this.#countOwn)
  }

  /** The history must be up to date. */
  async check(now: number): Promise<void> {
    const { version, changedAt, former } = this.#history
    if (former.length === 0 || now - changedAt < SETTLE_MS || this.#isAsking) return
    if (version !== this.#version) this.#findMoved()
    const byOrigin = new Map<string, SubscribedConnection[]>()
    let since = changedAt
    const reloading = new Set<string>()
    for (const [connection, moved] of this.#moved) {
      const { names, hasStayingChannel } = moved
      const { isGone, resubscribedAt } = connection.subscriber
      const mayHaveReloaded = resubscribedAt >= changedAt - SETTLE_MS || !hasStayingChannel
      if (isGone || names.size === 0) this.#moved.delete(connection)
      else if (mayHaveReloaded) {
        addTo(byOrigin, originOf(connection), connection)
        since = Math.max(since, resubscribedAt)
        moved.reloadRequestedAt = Math.min(moved.reloadRequestedAt, now)
        if (now - moved.reloadRequestedAt < SETTLE_MS) reloading.add(originOf(connection))
      }
    }
    // A count includes the clients that started after the change, so it can be complete before the slowest client has subscribed again.
    for (const origin of reloading) byOrigin.delete(origin)
    if (byOrigin.size === 0) return
    if (now - this.#askedAt < Math.min(PAUSE_SHARE * (now - since), PAUSE_MS_MAX)) return
    this.#askedAt = now
    this.#isAsking = true
    try {
      for (const [origin, connections] of byOrigin) await this.#endReplaced(origin, connections)
    } finally {
      this.#isAsking = false
    }
  }

  /**
   * Nodes cannot tell the clients of one origin apart, so a channel ends only when its new node has a subscription for each of them. If
   * only some have one, those get each message twice, and the others must reload.
   */
  async #endReplaced(origin: string, connections: readonly SubscribedConnection[]): Promise<void> {
    const holders = new Map<string, SubscribedConnection[]>()
    for (const connection of connections)
      for (const name of this.#stillSubscribed(connection)) addTo(holders, name, connection)
    const mayBeIdle = new Set<SubscribedConnection>()
    for (const names of batchesOf(holders)) {
      const counts = await this.#subscriptions.count(origin, names)
      // The slot may be back, and its client would then rely on this subscription.
      if (this.#history.version !== this.#version) return
      // A drained node is about to stop. Only a `sunsubscribe` makes an idle client look for the other nodes while this one can name them.
      const isDrained = this.#history.current.length === 0
      for (const [at, name] of names.entries()) {
        const old = holders.get(name) ?? []
        const count = counts[at] ?? 0
        if (isDrained || count >= old.length) for (const connection of old) this.#end(connection, name)
        else if (count > 0) for (const connection of old) mayBeIdle.add(connection)
      }
    }
    for (const connection of mayBeIdle) this.#requestReload(connection)
  }

  /**
   * ioredis reloads its slots after any unrequested `sunsubscribe`. This one names no channel and ends nothing. Its count must be above 0,
   * or ioredis would leave subscriber mode and drop the messages that follow.
   */
  #requestReload(connection: SubscribedConnection): void {
    const moved = this.#moved.get(connection)
    const count = connection.subscriber.count('sharded')
    if (moved === undefined || count === 0) return
    moved.reloadRequestedAt = Infinity
    connection.subscriber.push(['sunsubscribe', null, count])
  }

  /** Forgets the channels that the client has left. It will not subscribe to them at the new node, and the others would wait for that. */
  #stillSubscribed(connection: SubscribedConnection): Iterable<string> {
    const names = this.#moved.get(connection)?.names ?? new Set<string>()
    const subscribed = new Set(connection.subscriber.client.names('sharded').map(textOf))
    for (const name of names) if (!subscribed.has(name)) names.delete(name)
    return names
  }

  #end(connection: SubscribedConnection, name: string): void {
    const { subscriber } = connection
    const channel = Buffer.from(name, 'latin1')
    this.#moved.get(connection)?.names.delete(name)
    const before = subscriber.count('sharded')
    if (before === 0) return
    const [left = 0] = subscriber.client.unsubscribe('sharded', [channel])
    if (left < before) subscriber.push(['sunsubscribe', channel, left])
  }

  /** Counts only in this node's slots. Otherwise two former nodes of a slot could each end a subscription because of the other. */
  readonly #countOwn = async (origin: string, channels: readonly string[]): Promise<number[] | null> => {
    const own = channels.filter((name) => hasSlot(this.#history.current, slotOf(Buffer.from(name, 'latin1'))))
    if (own.length === 0) return null
    const connections = this.#renewingConnections().filter((one) => originOf(one) === origin)
    if (connections[0] === undefined) return null
    const counts = new Map(own.map((name) => [name, 0]))
    for (const name of connections.flatMap(({ subscriber }) =>
      subscriber.client.names('sharded').map(textOf),
    )) {
      const count = counts.get(name)
      if (count !== undefined) counts.set(name, count + 1)
    }
    // A subscription gets all messages only once every node knows of it.
    await connections[0].subscriber.client.settled()
    return channels.map((name) => counts.get(name) ?? 0)
  }

  #findMoved(): void {
    const { version, current, former } = this.#history
    // A slot that this node never had may be its own in the map of a node that cannot reach a peer.
    const hasMoved = (slot: number): boolean =>
      !hasSlot(current, slot) && former.some(({ ranges }) => hasSlot(ranges, slot))
    const stays = (slot: number): boolean =>
      hasSlot(current, slot) && hasSlot(former.at(-1)?.ranges ?? [], slot)
    this.#version = version
    this.#moved.clear()
    for (const connection of this.#renewingConnections()) {
      const all = connection.subscriber.client.names('sharded')
      const names = new Set(all.filter((name) => hasMoved(slotOf(name))).map(textOf))
      const hasStayingChannel = all.some((name) => stays(slotOf(name)))
      this.#moved.set(connection, { names, hasStayingChannel, reloadRequestedAt: -Infinity })
    }
  }

  #renewingConnections(): SubscribedConnection[] {
    return [...this.#connections].filter(
      ({ client, subscriber }) => subscriber.count('sharded') > 0 && subscribesAgain(client),
    )
  }
}

/** Only the cluster client of ioredis gives a connection this name. Version 5 treats an unrequested `sunsubscribe` as a fatal error. */
function subscribesAgain({ name, libraryVersion }: SubscribedConnection['client']): boolean {
  return name.startsWith('ioredis-cluster(ssubscriber)') && Number.parseInt(libraryVersion, 10) >= 6
}

/** Returns the host and the name, which all connections of a client share. A node that listens on `::` sees an IPv4 address with a prefix. */
const originOf = ({ client }: SubscribedConnection): string =>
  `${client.address.replaceAll(/^::ffff:|:\d+$/g, '')} ${client.name}`

const textOf = (name: Uint8Array): string => bufferOf(name).toString('latin1')

function addTo<Item>(groups: Map<string, Item[]>, key: string, item: Item): void {
  const group = groups.get(key)
  if (group === undefined) groups.set(key, [item])
  else group.push(item)
}

function* batchesOf(holders: ReadonlyMap<string, readonly SubscribedConnection[]>): Generator<string[]> {
  let batch: string[] = []
  let bytes = 0
  let subscriptions = 0
  for (const [name, { length }] of holders) {
    batch.push(name)
    bytes += name.length
    subscriptions += length
    if (subscriptions < ASKED_MAX && bytes < ASKED_BYTES_MAX) continue
    yield batch
    batch = []
    bytes = subscriptions = 0
  }
  if (batch.length > 0) yield batch
}
