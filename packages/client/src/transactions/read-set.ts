// Reads the keys of a transaction so that its function sees one moment (docs/internals/transactions.md).
import assert from 'node:assert/strict'
import { KeyMap, limits, type ProgramCommand, QuorateError, type Reply } from '@quorate/protocol'
import { tooManyBytes, TRANSACTION_BYTES_MAX } from '../api/transact.ts'
import { looksTheSame, type StoredEntry } from './stored-entry.ts'
import { canShareCommit, type TransactionKey } from './transaction-keys.ts'
import type { KeyOperations } from '../dispatch/user-operations.ts'

/** Reads the keys, and runs the commands on their collections, in one linearizable request. `commands` is null if no collection is read. */
export type ReadAtOnce = (
  keys: readonly Uint8Array[],
  commands: readonly ProgramCommand[] | null,
) => Promise<{ readonly entries: readonly StoredEntry[]; readonly replies: readonly Reply[] }>

export interface TransactionRead {
  readonly key: Uint8Array
  /** Null until a round has read the key. Invariant: all entries of a read set come from the same request. */
  stored: StoredEntry | null
  /** Whether the current run has asked for the key. The other keys are those of earlier runs, which it will probably ask for too. */
  isUsed: boolean
}

/** A command that reads a collection. */
interface CollectionRead {
  readonly command: ProgramCommand
  /** The read of the collection's key. */
  readonly read: TransactionRead
  /** Invariant: unless it is undefined, the command would have this reply at the moment of `read.stored`. */
  reply: Reply | undefined
  isUsed: boolean
}

/** Lasts for all runs of a transaction. */
export class ReadSet {
  readonly #readAtOnce: ReadAtOnce
  readonly #reads = new KeyMap<string, TransactionRead>()
  /** By their encoded commands. Null until a run reads a collection. Invariant: each `read` is in `#reads`. */
  #collectionReads: KeyMap<string, CollectionRead> | null = null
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
    this.#collectionReads = null
    return true
  }

  use(name: string, key: Uint8Array): TransactionRead {
    const read = this.#reads.get(name) ?? { key, stored: null, isUsed: true }
    read.isUsed = true
    this.#reads.set(name, read)
    return read
  }

  /** @throws QuorateError `CONFLICT` if the run is outdated, and the errors of a read. */
  entryOf(read: TransactionRead): Promise<StoredEntry> {
    return this.#whenRead(() => read.stored ?? undefined)
  }

  /** Like `entryOf`, for a command on the collection at the key. */
  replyTo(command: ProgramCommand, read: TransactionRead): Promise<Reply> {
    const name = command.argv.map((word) => `${word.length} ${word.toString('latin1')}`).join('')
    this.#collectionReads ??= new KeyMap()
    const own = this.#collectionReads.get(name) ?? { command, read, reply: undefined, isUsed: true }
    own.isUsed = true
    this.#collectionReads.set(name, own)
    return this.#whenRead(() => own.reply)
  }

  async #whenRead<T>(find: () => T | undefined): Promise<T> {
    const restarts = this.#restarts
    while (find() === undefined && !this.#isOutdated && restarts === this.#restarts)
      await (this.#round ??= this.#readRound())
    const found = find()
    if (found === undefined || this.#isOutdated || restarts !== this.#restarts)
      throw new QuorateError('CONFLICT', 'not-done', 'a key that the transaction has read has changed', {
        hint: 'let this error pass, and the function starts over',
      })
    return found
  }

  /**
   * Prepares the next run after an outdated one. It begins with the entries of the last round, so each such run gets further. That round has
   * not repeated the earlier commands, so with collections the next run first reads everything again, which cannot outdate it.
   */
  restart(): void {
    assert(this.#isOutdated, 'a run has started over while its reads were valid')
    this.#isOutdated = false
    this.#restarts += 1
    if (this.#collectionReads !== null) return this.forgetEntries()
    for (const read of this.#reads.values()) read.isUsed = false
  }

  /** Prepares the next run after a conflict of the commit. Its first round reads all keys of the last run. */
  forgetEntries(): void {
    this.#dropUnused()
    for (const read of this.#reads.values()) {
      read.isUsed = false
      read.stored = null
    }
    for (const read of this.#collectionReads?.values() ?? []) {
      read.isUsed = false
      read.reply = undefined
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
    const known = [...(this.#collectionReads?.values() ?? [])]
    const asked = known.filter(({ reply }) => reply === undefined)
    const commands = known.length === 0 ? null : asked.map(({ command }) => command)
    const { entries, replies } = await this.#readAtOnce(
      reads.map(({ key }) => key),
      commands,
    )
    const changed = new Set<TransactionRead>()
    for (const [at, read] of reads.entries()) {
      const stored = entries[at] ?? assert.fail('a key has no answer')
      if (read.stored !== null && !looksTheSame(read.stored, stored)) {
        this.#isOutdated ||= read.isUsed
        changed.add(read)
      }
      read.stored = stored
    }
    for (const one of known) if (changed.has(one.read)) one.reply = undefined
    for (const [at, one] of asked.entries()) one.reply = replies[at]
  }

  /** Returns true if there was an unused key or command. */
  #dropUnused(): boolean {
    let hasDropped = false
    for (const reads of [this.#reads, this.#collectionReads])
      for (const [name, { isUsed }] of reads ?? []) if (!isUsed) hasDropped = reads?.delete(name) === true
    return hasDropped
  }
}
