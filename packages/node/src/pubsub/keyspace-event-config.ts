// Tracks which keyspace events are enabled across the cluster. Every leader needs this setting, but a library sends `CONFIG SET` to only
// one node.
//
// The setting is not in the plan, because libraries send `CONFIG SET` with an application's token at each start, and a change of the plan
// needs `admin`.
import type { BusMessage } from '@quorate/protocol'

type EventsMessage = Extract<BusMessage, { type: 'events' }>

export class KeyspaceEventConfig {
  /** This node's own setting, from `--redis-notify`. */
  readonly #own: number
  /** The newest `CONFIG SET` update that this node has seen. */
  #update: EventsMessage | null = null

  constructor(own: number) {
    this.#own = own
  }

  /** The messages to send at the start of every stream. */
  get initialMessages(): EventsMessage[] {
    return [{ type: 'events', stamp: 0, events: this.#own }, ...(this.#update === null ? [] : [this.#update])]
  }

  /** Returns the events from the newest `CONFIG SET`, or the union of all nodes' own settings if there was none. */
  current(peers: Iterable<{ readonly events: number }>): number {
    if (this.#update !== null) return this.#update.events
    let all = this.#own
    for (const { events } of peers) all |= events
    return all
  }

  /** Creates an update that supersedes all known updates. Its wall clock stamp orders it against updates that this node has not seen. */
  next(events: number, wallMs: number): EventsMessage {
    return { type: 'events', stamp: Math.max(Math.floor(wallMs), (this.#update?.stamp ?? 0) + 1), events }
  }

  /** Adopts the update and returns true if it is the newest so far. All nodes break ties the same way. */
  offer(update: EventsMessage): boolean {
    const { stamp, events } = this.#update ?? { stamp: 0, events: 0 }
    if (update.stamp < stamp || (update.stamp === stamp && update.events <= events)) return false
    this.#update = update
    return true
  }
}
