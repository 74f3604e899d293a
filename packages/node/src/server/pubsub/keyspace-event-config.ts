// The keyspace events that are switched on. Every leader has to know them, although a library sends `CONFIG SET` to one node only.
import type { BusMessage } from '@quorate/protocol'

type EventsMessage = Extract<BusMessage, { type: 'events' }>

export class KeyspaceEventConfig {
  /** This node's own setting, from `--redis-notify`. */
  readonly #own: number
  /** The latest `CONFIG SET` update that this node has received. */
  #update: EventsMessage | null = null

  constructor(own: number) {
    this.#own = own
  }

  /** The bus messages with which a stream begins. */
  get initialMessages(): EventsMessage[] {
    return [{ type: 'events', stamp: 0, events: this.#own }, ...(this.#update === null ? [] : [this.#update])]
  }

  /** Returns the events of the latest update, or else the union of the nodes' own settings. */
  current(peers: Iterable<{ readonly events: number }>): number {
    if (this.#update !== null) return this.#update.events
    let all = this.#own
    for (const { events } of peers) all |= events
    return all
  }

  /** Returns an update that supersedes all known ones. The wall clock orders it against updates that this node has not received. */
  next(events: number, wallMs: number): EventsMessage {
    return { type: 'events', stamp: Math.max(Math.floor(wallMs), (this.#update?.stamp ?? 0) + 1), events }
  }

  /** Returns true if the update is now the latest. All nodes break ties in the same way. */
  offer(update: EventsMessage): boolean {
    const { stamp, events } = this.#update ?? { stamp: 0, events: 0 }
    if (update.stamp < stamp || (update.stamp === stamp && update.events <= events)) return false
    this.#update = update
    return true
  }
}
