// Copies of shards for backups: frozen views of the store, read page by page (docs/internals/storage.md, "Copies for backups").
import { type CopiedEntry, copiedEntryBytes, type GroupId } from '@quorate/protocol'
import { asError, type Timer } from '@quorate/runtime'
import { FrozenEntries } from '@quorate/state-machine'
import { DamagedRowError, type StateSnapshot, type StateStore, StoreFailedError } from '@quorate/storage'
import type { NodeContext } from '../../base/context.ts'
import type { Replica } from '../group/replica.ts'
import type { Checkpointer } from './checkpointer.ts'
import { ThrottledCheckpoints } from './throttled-checkpoints.ts'
import type { Rejection } from '../../base/overloads.ts'

/** Copies of one node that may be open. LevelDB keeps every table that a view began with. */
export const COPIES_MAX = 4
/** A copy that nobody has asked for so long is ended. */
const IDLE_MS = 30_000
/** How often open copies are looked at. */
const IDLE_CHECK_MS = 1_000
/** 256 KiB or 1,000 entries: a page ends with the rows that reach that. */
const PAGE_BYTES = 262_144
const PAGE_ENTRIES = 1_000
/** 64 KiB: rows that are read and checked at a time, well under a millisecond of the event loop. */
const STEP_BYTES = 65_536

/** Why a copy cannot begin or go on. */
export class CopyRefusedError extends Error {
  override readonly name = 'CopyRefusedError'
  readonly code: Rejection
  constructor(code: Rejection, message: string) {
    super(message)
    this.code = code
  }
}

type CopiedReplica = Pick<Replica, 'generation' | 'condition' | 'failed'> & {
  readonly state: Pick<Replica['state'], 'appliedIndex'>
}

export interface ShardCopiesDeps extends Pick<NodeContext, 'now' | 'timers' | 'event'> {
  readonly storage: {
    readonly store: Pick<StateStore, 'openSnapshot'>
    /** No copy is made while this is true, as a view would keep space from being freed. */
    readonly lowOnSpace: boolean
  }
  readonly checkpointer: Pick<Checkpointer, 'now' | 'exclusively' | 'durableHead'>
  readonly replicas: { get(group: GroupId): { readonly replica: CopiedReplica } | undefined }
}

/** The copies that this node is making, for whichever client. */
export class ShardCopies {
  readonly #deps: ShardCopiesDeps
  readonly #checkpoints: ThrottledCheckpoints
  readonly #open = new Set<ShardCopy>()
  #opening = 0
  #timer: Timer | null = null
  #isClosed = false

  constructor(deps: ShardCopiesDeps) {
    this.#deps = deps
    this.#checkpoints = new ThrottledCheckpoints(deps)
  }

  /**
   * Freezes what the replica here has applied by now, or more. `slotBitmap` has a bit for each slot. Whoever calls this has made sure that the
   * replica is not behind. @throws CopyRefusedError
   */
  async open(group: GroupId, slotBitmap: Uint8Array): Promise<ShardCopy> {
    this.#admit()
    this.#opening += 1
    const copy = await this.#freeze(group, slotBitmap).finally(() => {
      this.#opening -= 1
    })
    // Only a few rows come ahead of the entries: who has which slots, and what is in them.
    await copy.begin()
    return copy
  }

  /** Ends all copies, as the node stops. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#timer?.cancel()
    this.#checkpoints.close()
    await Promise.all([...this.#open].map((copy) => copy.end(shuttingDownError())))
  }

  #admit(): void {
    if (this.#isClosed) throw shuttingDownError()
    if (this.#deps.storage.lowOnSpace) throw diskFullError()
    if (this.#open.size + this.#opening >= COPIES_MAX)
      throw new CopyRefusedError(
        'admin_limit',
        `this node is already serving the maximum of ${COPIES_MAX} shard copies`,
      )
  }

  async #freeze(group: GroupId, slotBitmap: Uint8Array): Promise<ShardCopy> {
    const { storage, checkpointer, replicas, now, event } = this.#deps
    const replica = replicas.get(group)?.replica
    if (replica === undefined) throw replicaGoneError(group)
    const { appliedIndex } = replica.state
    await this.#checkpoints.make(group).catch((error: unknown) => {
      throw new CopyRefusedError('NOT_LEADER', asError(error).message)
    })
    return checkpointer.exclusively(async () => {
      if (this.#isClosed) throw shuttingDownError()
      const head = checkpointer.durableHead(group)
      // A replica that was stopped or replaced meanwhile has no new checkpoint.
      if (head === null || head.appliedIndex < appliedIndex || replica.condition !== 'live')
        throw replicaGoneError(group)
      const ended = (copy: ShardCopy): void => void this.#open.delete(copy)
      const failed = (error: unknown): CopyRefusedError => this.#failed(group, head.generation, error)
      const view = storage.store.openSnapshot(group, head.generation)
      const copy = new ShardCopy(head.appliedIndex, head.machine, slotBitmap, {
        view,
        ended,
        failed,
        now,
        event,
      })
      this.#open.add(copy)
      this.#scheduleIdleCheck()
      return copy
    })
  }

  /** Judges damage as the scrubber would: the rows of a replaced state say nothing about the present one. */
  #failed(group: GroupId, generation: number, error: unknown): CopyRefusedError {
    const reason = asError(error)
    this.#deps.event({ code: 'copy_failed', group, reason: reason.message })
    const replica = this.#deps.replicas.get(group)?.replica
    const isOwn = replica?.condition === 'live' && replica.generation === generation
    if (error instanceof StoreFailedError || (error instanceof DamagedRowError && isOwn))
      replica?.failed(reason)
    return new CopyRefusedError('REPLICA_STOPPED', `the copy failed: ${reason.message}`)
  }

  /** Ends copies that nobody reads, or for which there is no space any more. */
  #scheduleIdleCheck(): void {
    this.#timer ??= this.#deps.timers.after(IDLE_CHECK_MS, () => {
      this.#timer = null
      for (const copy of this.#open) {
        if (this.#deps.storage.lowOnSpace) void copy.end(diskFullError())
        else if (copy.idleMs > IDLE_MS)
          void copy.end(
            new CopyRefusedError(
              'TIMEOUT',
              `the shard copy was closed after ${IDLE_MS / 1_000} s without a read`,
            ),
          )
      }
      if (this.#open.size > 0 && !this.#isClosed) this.#scheduleIdleCheck()
    })
  }
}

interface CopyDeps extends Pick<ShardCopiesDeps, 'now' | 'event'> {
  readonly view: StateSnapshot
  readonly ended: (copy: ShardCopy) => void
  /** Tells of an error. Returns what the client hears. */
  readonly failed: (error: unknown) => CopyRefusedError
}

/** One shard as it was at one moment. */
export class ShardCopy {
  /** The log is in the copy up to this index. */
  readonly index: number
  readonly #frozen: FrozenEntries
  readonly #deps: CopyDeps
  /** Entries that were read and not returned yet. */
  #ready: CopiedEntry[] = []
  #usedAt: number
  #isReading = false
  /** Why there is nothing more to read; null while there is. */
  #end: CopyRefusedError | null = null

  constructor(index: number, machine: Uint8Array, slotBitmap: Uint8Array, deps: CopyDeps) {
    this.index = index
    this.#frozen = new FrozenEntries(machine, slotBitmap)
    this.#deps = deps
    this.#usedAt = deps.now()
  }

  /** What the copy will have, in whole. */
  get content(): Pick<FrozenEntries, 'clock' | 'lastVersion' | 'slots' | 'count' | 'bytes'> {
    return this.#frozen
  }

  get idleMs(): number {
    return this.#isReading ? 0 : this.#deps.now() - this.#usedAt
  }

  async begin(): Promise<void> {
    await this.#read(() => this.#frozen.hasMetadata)
  }

  /** Returns the next entries, at least one, unless the page is the last. @throws CopyRefusedError */
  async next(): Promise<{ readonly entries: readonly CopiedEntry[]; readonly isLast: boolean }> {
    let bytes = 0
    let counted = 0
    await this.#read(() => {
      for (; counted < this.#ready.length; counted += 1) {
        const entry = this.#ready[counted]
        if (entry !== undefined) bytes += copiedEntryBytes(entry)
      }
      return bytes >= PAGE_BYTES || counted >= PAGE_ENTRIES
    })
    const entries = this.#ready
    this.#ready = []
    return { entries, isLast: this.#frozen.isDone }
  }

  /** Is called by whoever asked for the copy, and needs no more of it. */
  close(): void {
    void this.end(new CopyRefusedError('CLOSED', 'the shard copy was closed'))
  }

  /** Gives the view back. `reason` is what whoever asks for more hears. */
  async end(reason: CopyRefusedError): Promise<void> {
    if (this.#end !== null) return
    this.#end = reason
    this.#ready = []
    this.#deps.ended(this)
    await this.#deps.view
      .close()
      .catch((error: unknown) => this.#deps.event({ code: 'copy_failed', reason: String(error) }))
  }

  /** Reads rows until `isEnough` says so, or until there are no more. */
  async #read(isEnough: () => boolean): Promise<void> {
    if (this.#isReading)
      throw new CopyRefusedError('admin_limit', 'another read of this shard copy is in progress')
    this.#isReading = true
    try {
      while (this.#end === null && !isEnough() && !this.#frozen.isDone) await this.#step()
    } catch (error) {
      const reason = this.#deps.failed(error)
      void this.end(reason)
      throw reason
    } finally {
      this.#isReading = false
      this.#usedAt = this.#deps.now()
    }
    // A view that was closed meanwhile returned no rows, which is not the end of the shard.
    if (this.#end !== null) throw this.#end
  }

  async #step(): Promise<void> {
    const { view } = this.#deps
    const rows = await view.next(STEP_BYTES)
    if (this.#end !== null) return
    this.#ready.push(...this.#frozen.take(rows))
    const last = rows.at(-1)
    const position = last === undefined ? null : this.#frozen.nextSeek(last)
    if (position !== null) view.seek(position)
  }
}

const shuttingDownError = (): CopyRefusedError => new CopyRefusedError('CLOSED', 'the node is shutting down')
const diskFullError = (): CopyRefusedError =>
  new CopyRefusedError(
    'DISK_FULL',
    'cannot copy a shard while the disk is low on space: an open copy keeps old files from being deleted',
  )
const replicaGoneError = (group: GroupId): CopyRefusedError =>
  new CopyRefusedError('NOT_LEADER', `this node no longer has a running replica of shard ${group}`)
