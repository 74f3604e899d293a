// Writes of a replica that the disk has not synced yet, with the messages that may leave only then.
import type { Envelope } from '@quorate/raft'

export interface UnsyncedWrite {
  /** The log's ticket of its last record. */
  readonly ticket: number
  /** The core's number of the write. */
  readonly number: number
  readonly after: readonly Envelope[]
}

export class UnsyncedWrites {
  /** In the order of their tickets. */
  readonly #writes: UnsyncedWrite[] = []

  get isEmpty(): boolean {
    return this.#writes.length === 0
  }

  add(write: UnsyncedWrite): void {
    this.#writes.push(write)
  }

  /** Lets messages wait for the newest write. Returns false if there is none: then they may leave at once. */
  delay(messages: readonly Envelope[]): boolean {
    const last = this.#writes.pop()
    if (last === undefined) return false
    this.#writes.push({ ...last, after: [...last.after, ...messages] })
    return true
  }

  /** Takes the writes that are synced, as the log is up to `ticket`. */
  takeSynced(ticket: number): readonly UnsyncedWrite[] {
    const waiting = this.#writes.findIndex((one) => one.ticket > ticket)
    return this.#writes.splice(0, waiting === -1 ? this.#writes.length : waiting)
  }

  clear(): void {
    this.#writes.length = 0
  }
}
