// The interface through which a node's components use the write-ahead log. Records appended in one event loop turn are flushed together at
// its end.
import type { GroupId } from '@quorate/protocol'
import type { LogEntry, LogPosition, LogRecord, WriteAheadLog } from '@quorate/storage'
import type { Turn } from './turn.ts'

interface SyncWaiter {
  readonly ticket: number
  readonly resolve: () => void
  readonly reject: (error: Error) => void
}

export class Journal {
  readonly #log: WriteAheadLog
  readonly #turn: Turn
  #waiters: SyncWaiter[] = []
  /** Ticket of the newest record. */
  #ticket = 0
  #synced = 0
  #ended: Error | null = null

  constructor(log: WriteAheadLog, turn: Turn) {
    this.#log = log
    this.#turn = turn
  }

  /** Queues a record and returns its ticket, a sequence number for `whenSynced`. */
  append(record: LogRecord): number {
    this.#turn.at('log', this.#flush)
    this.#ticket = this.#log.append(record)
    return this.#ticket
  }

  /** Resolves when the log is synced up to `ticket`, which defaults to the newest record. Rejects if the node stops first. */
  whenSynced(ticket: number = this.#ticket): Promise<void> {
    if (ticket <= this.#synced) return Promise.resolve()
    if (this.#ended !== null) return Promise.reject(this.#ended)
    return new Promise((resolve, reject) => this.#waiters.push({ ticket, resolve, reject }))
  }

  /** Called by the storage when the log is synced up to the ticket. */
  synced(ticket: number): void {
    this.#synced = ticket
    if (this.#waiters.length === 0) return
    const done = this.#waiters.filter((wait) => wait.ticket <= ticket)
    this.#waiters = this.#waiters.filter((wait) => wait.ticket > ticket)
    for (const { resolve } of done) resolve()
  }

  /**
   * Rejects all pending `whenSynced` calls. A stopping node gets no more sync notifications, so they would otherwise hang and block the
   * shutdown.
   */
  end(reason: Error): void {
    this.#ended = reason
    const waiters = this.#waiters
    this.#waiters = []
    for (const { reject } of waiters) reject(reason)
  }

  /** End of the newest synced batch. */
  get syncedPosition(): LogPosition {
    return this.#log.syncedPosition
  }

  /** Bytes written since the process started. */
  get bytesWritten(): number {
    return this.#log.stats.bytesWritten
  }

  /** Returns entries from the log; null if it no longer holds the first of them. Throws a `DamageError` if bytes fail their checksum. */
  entries(group: GroupId, from: number, to: number, maxBytes: number): LogEntry[] | null {
    return this.#log.entries(group, from, to, maxBytes)
  }

  readonly #flush = (): void => this.#log.flush()
}
