// Collects the keyspace events of a draft's commands. The leader keeps them in memory, and publishes them after apply
// (docs/internals/pubsub.md, "Notifications").
//
// No limit of a program counts its events, so turning notifications on makes no program fail.
import assert from 'node:assert/strict'
import { isFlushed, type Row } from './draft-rows.ts'
import { type EventName, isEventEnabled } from './event-names.ts'
import type { KeyEvent, ProgramEvents, ProgramHost } from './host.ts'
import { visible } from './visible-entry.ts'

/** 2 MiB, which holds about 25,000 events of short keys. */
const BYTES_MAX = 2_097_152
/** The memory that an event takes beside its key. */
const EVENT_BYTES = 64

export class DraftEvents {
  readonly #host: ProgramHost
  readonly #list: KeyEvent[] = []
  /** Invariant: above `BYTES_MAX` if an event was left out, so a rollback cannot make an incomplete list look complete. */
  #bytes = 0

  constructor(host: ProgramHost) {
    this.#host = host
  }

  get length(): number {
    return this.#list.length
  }

  /** Undefined if there were too many. */
  get all(): ProgramEvents | undefined {
    return this.#bytes > BYTES_MAX ? undefined : { list: this.#list, bytes: this.#bytes }
  }

  wants(event: EventName): boolean {
    return this.#bytes <= BYTES_MAX && isEventEnabled(event, this.#host.enabledEvents ?? 0)
  }

  /** Call this after the write, so that the key's `new` comes first. */
  add(event: EventName, key: Buffer): void {
    if (!this.wants(event)) return
    this.#list.push({ event, name: key.toString('latin1') })
    this.#bytes += key.length + EVENT_BYTES
  }

  /** Adds `new` if the row that is about to be written is missing. A read through the draft would make the write inherit the entry's class. */
  addIfNew(row: Row, flushed: Buffer | null): void {
    if (!this.wants('new')) return
    const { key, name, written } = row
    const entry = written === undefined ? this.#host.read(key, name, false) : written
    const isGone = written === undefined && isFlushed(row, entry, flushed)
    if (isGone || visible(entry, row, this.#host) === null) this.add('new', key)
  }

  /** Drops all events but the first `length`. */
  truncate(length: number): void {
    assert(length <= this.#list.length, 'a savepoint is ahead of the events')
    for (const { name } of this.#list.splice(length)) this.#bytes -= name.length + EVENT_BYTES
  }
}
