// Tracks a replica's unsynced writes, and the messages that may be sent only after each write is synced.
import type { Envelope } from '@quorate/raft'

export interface UnsyncedWrite {
  /** The log's ticket for the last record of this write. */
  readonly ticket: number
  /** The sequence number that the Raft core assigned to this write. */
  readonly number: number
  readonly after: readonly Envelope[]
}

export class UnsyncedWrites {
  /** Ordered by ticket. */
  readonly #writes: UnsyncedWrite[] = []

  get isEmpty(): boolean {
    return this.#writes.length === 0
  }

  add(write: UnsyncedWrite): void {
    this.#writes.push(write)
  }

  /**
   * Holds the messages until the newest write is synced. Returns false if no write is pending, in which case they can be sent immediately.
   */
  delay(messages: readonly Envelope[]): boolean {
    const last = this.#writes.pop()
    if (last === undefined) return false
    this.#writes.push({ ...last, after: [...last.after, ...messages] })
    return true
  }

  /** Removes and returns the writes covered by a log sync up to `ticket`. */
  takeSynced(ticket: number): readonly UnsyncedWrite[] {
    const waiting = this.#writes.findIndex((one) => one.ticket > ticket)
    return this.#writes.splice(0, waiting === -1 ? this.#writes.length : waiting)
  }

  clear(): void {
    this.#writes.length = 0
  }
}
