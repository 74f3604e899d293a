// Builds the log entries that the Raft core wants to persist. A follower takes the payloads from the append request it is handling, and a
// leader creates them.
import { encodeConfiguration, type EntryPayload, type GroupMessage, retainedPayload } from '@quorate/protocol'
import type { Effects, EntryMeta } from '@quorate/raft'
import type { LogEntry } from '@quorate/storage'
import type { LeaderClock } from './leader-clock.ts'
import type { Proposals, QueuedSection } from './proposals.ts'

export interface EntrySourceDeps {
  readonly group: number
  readonly clock: Pick<LeaderClock, 'read'>
  readonly proposals: Pick<Proposals, 'appended'>
  readonly lastStamp: number
  /** Monotonic time in ms. */
  readonly now: () => number
}

export class EntrySource {
  /** The message currently being handled. */
  incoming: GroupMessage | null = null
  readonly #deps: EntrySourceDeps
  /** Sections proposed to the Raft core that it has not yet appended or dropped. */
  #proposed: readonly QueuedSection[] | null = null
  #lastStamp: number
  #stampedAt: number | null = null
  #latest: LogEntry | null = null

  constructor(deps: EntrySourceDeps) {
    this.#deps = deps
    this.#lastStamp = deps.lastStamp
  }

  /** The stamp of the newest entry of the log. */
  get lastStamp(): number {
    return this.#lastStamp
  }

  /** Monotonic time in ms at which the newest entry was received or created, or null if the entry predates this process. */
  get stampedAt(): number | null {
    return this.#stampedAt
  }

  /**
   * The most recently written entry, or null once it is applied, so that its payload can be freed. It always matches the log, because an
   * entry that overwrote it would be more recent.
   */
  get latest(): LogEntry | null {
    return this.#latest
  }

  /** Called when the state has reached `index`, by applying entries or installing a snapshot. */
  appliedUpTo(index: number): void {
    if (this.#latest !== null && this.#latest.index <= index) this.#latest = null
  }

  propose(batch: readonly QueuedSection[]): void {
    this.#proposed = batch
  }

  /** Returns the sections that were proposed and not appended; null if there are none. */
  takeProposed(): readonly QueuedSection[] | null {
    const batch = this.#proposed
    this.#proposed = null
    return batch
  }

  entriesOf({ persist, appended }: Pick<Effects, 'persist' | 'appended'>): LogEntry[] {
    if (persist === null) return []
    // Entries that a leader makes itself come last.
    const ownFrom = appended[0]?.index ?? Infinity
    if (persist.entries.length > 0) this.#stampedAt = this.#deps.now()
    return persist.entries.map((meta) => {
      const entry = meta.index >= ownFrom ? this.#makeEntry(meta) : this.#receivedEntry(meta)
      this.#lastStamp = entry.stamp
      this.#latest = entry
      return entry
    })
  }

  /**
   * Builds the entry field by field instead of with a spread. V8 creates a new hidden class for every spread copy of an object that has a
   * floating-point field.
   */
  #makeEntry({ index, term, bytes, configuration }: EntryMeta): LogEntry {
    const stamp = this.#deps.clock.read()
    if (configuration !== undefined) {
      const payload = retainedPayload([encodeConfiguration(configuration)])
      return { index, term, type: 'configuration', stamp, payload }
    }
    const batch = bytes === 0 ? null : this.takeProposed()
    if (batch === null) return { index, term, type: 'noop', stamp, payload: new Uint8Array(0) }
    const payload = retainedPayload(batch.map((section) => section.bytes))
    this.#deps.proposals.appended(index, term, batch, payload)
    return { index, term, type: 'commands', stamp: batch[0]?.stamp ?? stamp, payload }
  }

  #receivedEntry(meta: EntryMeta): LogEntry {
    const message = this.incoming
    const { group } = this.#deps
    if (message === null || message.message.type !== 'appendRequest')
      throw new Error(
        `entry ${meta.index} of group ${group} was neither proposed here nor received in an append`,
      )
    const payload: EntryPayload | undefined = message.payloads[meta.index - message.message.previousIndex - 1]
    if (payload === undefined)
      throw new Error(`the append to group ${group} has no payload for entry ${meta.index}`)
    return {
      index: meta.index,
      term: meta.term,
      type: payload.type,
      stamp: payload.stamp,
      payload: payload.payload,
    }
  }
}
