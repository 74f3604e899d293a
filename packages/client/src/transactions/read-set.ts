// Reads the keys of a transaction so that its function sees one moment (docs/internals/transactions.md).
import assert from 'node:assert/strict'
import { KeyMap, limits, QuorateError } from '@quorate/protocol'
import { tooManyBytes, TRANSACTION_BYTES_MAX } from '../api/transact.ts'
import { looksTheSame, type StoredEntry } from './stored-entry.ts'
import { canShareCommit, type TransactionKey } from './transaction-keys.ts'
import type { KeyOperations } from '../dispatch/user-operations.ts'

/** Reads the keys in one linearizable request. */
export type ReadAtOnce = (keys: readonly Uint8Array[]) => Promise<readonly StoredEntry[]>

export interface TransactionRead {
  readonly key: Uint8Array
  /** Null until a round has read the key. Invariant: all entries of a read set come from the same request. */
  stored: StoredEntry | null
  /** Whether the current run has asked for the key. The other keys are those of earlier runs, which it will probably ask for too. */
  isUsed: boolean
}

/** Lasts for all runs of a transaction. */
export class ReadSet {
  readonly #readAtOnce: ReadAtOnce
  readonly #reads = new KeyMap<string, TransactionRead>()
  /** The round that is about to be sent, or in flight. */
  #round: Promise<void> | null = null
  #isOutdated = false
  /** Counts the restarts, so that a pending read of an outdated run gets no entry of the next. */
  #restarts = 0
  /** The first key of the latest run that had one. Invariant: all keys of the set can share a commit with it. */
  #first: TransactionKey | null = null

  constructor(readAtOnce: ReadAtOnce) {
    this.#readAtOnce = readAtOnce
  }

  /** True once a key that the current run has seen has changed. The run then gets no further entry. */
  get isOutdated(): boolean {
    return this.#isOutdated
  }

  get round(): Promise<void> | null {
    return this.#round
  }

  /** The operations that serve the keys of the current run. */
  get operations(): KeyOperations {
    return this.#first?.settings.operations ?? assert.fail('a transaction without keys has sent a request')
  }

  /** Returns false if the key cannot share a commit with the run's other keys. Each run may choose another slot with its first key. */
  admits(key: TransactionKey, isFirst: boolean): boolean {
    if (this.#first !== null && canShareCommit(this.#first, key)) return true
    if (!isFirst) return false
    this.#first = key
    this.#reads.clear()
    return true
  }

  use(name: string, key: Uint8Array): TransactionRead {
    const read = this.#reads.get(name) ?? { key, stored: null, isUsed: true }
    read.isUsed = true
    this.#reads.set(name, read)
    return read
  }

  /** @throws QuorateError `CONFLICT` if the run is outdated, and the errors of a read. */
  async entryOf(read: TransactionRead): Promise<StoredEntry> {
    const restarts = this.#restarts
    while (read.stored === null && !this.#isOutdated && restarts === this.#restarts)
      await (this.#round ??= this.#readRound())
    if (read.stored === null || this.#isOutdated || restarts !== this.#restarts)
      throw new QuorateError('CONFLICT', 'not-done', 'a key that the transaction has read has changed', {
        hint: 'let this error pass, and the function starts over',
      })
    return read.stored
  }

  /** Prepares the next run after an outdated one. It begins with the entries of the last round, so each such run gets further. */
  restart(): void {
    assert(this.#isOutdated, 'a run has started over while its reads were valid')
    this.#isOutdated = false
    this.#restarts += 1
    for (const read of this.#reads.values()) read.isUsed = false
  }

  /** Prepares the next run after a conflict of the commit. Its first round reads all keys of the last run. */
  forgetEntries(): void {
    this.#dropUnused()
    for (const read of this.#reads.values()) {
      read.isUsed = false
      read.stored = null
    }
  }

  async #readRound(): Promise<void> {
    try {
      // The reads that the function begins together share this round.
      await Promise.resolve()
      if (this.#reads.size > limits.sectionCommands) this.#dropUnused()
      await this.#readAll().catch((error: unknown) => {
        const isTooLarge = error instanceof QuorateError && error.code === 'VALUE_TOO_LARGE'
        if (isTooLarge && this.#dropUnused()) return this.#readAll()
        throw error
      })
    } finally {
      this.#round = null
    }
  }

  async #readAll(): Promise<void> {
    const reads = [...this.#reads.values()]
    // Long keys alone can exceed a frame.
    const bytes = reads.reduce((sum, { key }) => sum + key.length, 0)
    if (bytes > TRANSACTION_BYTES_MAX) throw tooManyBytes(bytes)
    const entries = await this.#readAtOnce(reads.map(({ key }) => key))
    for (const [at, read] of reads.entries()) {
      const stored = entries[at] ?? assert.fail('a key has no answer')
      if (read.isUsed && read.stored !== null && !looksTheSame(read.stored, stored)) this.#isOutdated = true
      read.stored = stored
    }
  }

  /** Returns true if there was an unused key. */
  #dropUnused(): boolean {
    const { size } = this.#reads
    for (const [name, { isUsed }] of this.#reads) if (!isUsed) this.#reads.delete(name)
    return this.#reads.size < size
  }
}
