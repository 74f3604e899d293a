// The keyspace events that are switched on. Every leader has to know them, although a library sends `CONFIG SET` to one node only.
import type { BusMessage } from '@quorate/protocol'

type EventsMessage = Extract<BusMessage, { type: 'events' }>

export class KeyspaceEventConfig {
  /** This node's own setting, from `--redis-notify`. */
  readonly #own: number
  /** The newest order that this node has heard of. An order is the post for a `CONFIG SET`. */
  #update: EventsMessage | null = null

  constructor(own: number) {
    this.#own = own
  }

  /** The posts with which a stream begins. */
  get initialMessages(): EventsMessage[] {
    return [{ type: 'events', stamp: 0, events: this.#own }, ...(this.#update === null ? [] : [this.#update])]
  }

  /** Returns the events of the newest order; without an order, the union of the nodes' own settings. */
  current(peers: Iterable<{ readonly events: number }>): number {
    if (this.#update !== null) return this.#update.events
    let all = this.#own
    for (const { events } of peers) all |= events
    return all
  }

  /** Returns an order that wins over all known orders. The wall clock ranks it against orders that this node has not heard of. */
  next(events: number, wallMs: number): EventsMessage {
    return { type: 'events', stamp: Math.max(Math.floor(wallMs), (this.#update?.stamp ?? 0) + 1), events }
  }

  /** Returns true if the order is now the newest. All nodes break a tie alike. */
  offer(update: EventsMessage): boolean {
    const { stamp, events } = this.#update ?? { stamp: 0, events: 0 }
    if (update.stamp < stamp || (update.stamp === stamp && update.events <= events)) return false
    this.#update = update
    return true
  }
}
