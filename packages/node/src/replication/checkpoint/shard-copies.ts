// Copies of shards for backups: frozen views of the store, read page by page (docs/internals/storage.md, "Copies for backups").
//
// The copy omits expired entries and slots that the shard does not serve. A view keeps old tables on disk, so the node closes it when it
// is idle, when its client leaves, or when space is low.
import { type CopiedEntry, copiedEntryBytes, type GroupId } from '@quorate/protocol'
import { asError, type Timer } from '@quorate/runtime'
import { FrozenEntries } from '@quorate/state-machine'
import { DamagedRowError, type StateSnapshot, type StateStore, StoreFailedError } from '@quorate/storage'
import type { NodeContext } from '../../base/context.ts'
import type { Replica } from '../group/replica.ts'
import type { Checkpointer } from './checkpointer.ts'
import { ThrottledCheckpoints } from './throttled-checkpoints.ts'
import type { Rejection } from '../../base/overloads.ts'

/** Maximum number of open shard copies per node. Each copy pins all LevelDB tables that existed when it was opened. */
export const COPIES_MAX = 4
/** A copy is closed after this long without a read. */
const IDLE_MS = 30_000
/** Interval at which open copies are checked for idleness. */
const IDLE_CHECK_MS = 1_000
/** A page is complete once it reaches 256 KiB or 1,000 entries. */
const PAGE_BYTES = 262_144
const PAGE_ENTRIES = 1_000
/** Rows are read and checked 64 KiB at a time, which blocks the event loop for well under a millisecond. */
const STEP_BYTES = 65_536

/** Thrown when a shard copy cannot start or continue. */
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
    /** No copy is made while this is true, because an open view keeps disk space from being freed. */
    readonly lowOnSpace: boolean
  }
  readonly checkpointer: Pick<Checkpointer, 'now' | 'exclusively' | 'durableHead'>
  readonly replicas: { get(group: GroupId): { readonly replica: CopiedReplica } | undefined }
}

/** The shard copies that this node is serving, across all clients. */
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
   * Opens a frozen copy that includes everything the local replica has applied so far. `slotBitmap` has one bit per slot. The caller must
   * have verified that the replica is up to date.
   * @throws CopyRefusedError
   */
  async open(group: GroupId, slotBitmap: Uint8Array): Promise<ShardCopy> {
    this.#admit()
    this.#opening += 1
    const copy = await this.#freeze(group, slotBitmap).finally(() => {
      this.#opening -= 1
    })
    // This reads only the few metadata rows that precede the entries: slot ownership and each slot's totals.
    await copy.begin()
    return copy
  }

  /** Closes all copies when the node stops. */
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

  /** Handles a failed read. As in the scrubber, damaged rows fail the replica only if they belong to its current generation. */
  #failed(group: GroupId, generation: number, error: unknown): CopyRefusedError {
    const reason = asError(error)
    this.#deps.event({ code: 'copy_failed', group, reason: reason.message })
    const replica = this.#deps.replicas.get(group)?.replica
    const isOwn = replica?.condition === 'live' && replica.generation === generation
    if (error instanceof StoreFailedError || (error instanceof DamagedRowError && isOwn))
      replica?.failed(reason)
    return new CopyRefusedError('REPLICA_STOPPED', `the copy failed: ${reason.message}`)
  }

  /** Periodically closes idle copies, or all copies if the disk is low on space. */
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
  /** Reports an error, and returns the refusal to send to the client. */
  readonly failed: (error: unknown) => CopyRefusedError
}

/** A point-in-time copy of one shard. */
export class ShardCopy {
  /** Index of the last log entry that the copy reflects. */
  readonly index: number
  readonly #frozen: FrozenEntries
  readonly #deps: CopyDeps
  /** Entries that were read and not returned yet. */
  #ready: CopiedEntry[] = []
  #usedAt: number
  #isReading = false
  /** The reason why the copy was closed, or null while it is open. */
  #end: CopyRefusedError | null = null

  constructor(index: number, machine: Uint8Array, slotBitmap: Uint8Array, deps: CopyDeps) {
    this.index = index
    this.#frozen = new FrozenEntries(machine, slotBitmap)
    this.#deps = deps
    this.#usedAt = deps.now()
  }

  /** A summary of the complete copy. */
  get content(): Pick<FrozenEntries, 'clock' | 'lastVersion' | 'slots' | 'count' | 'bytes'> {
    return this.#frozen
  }

  get idleMs(): number {
    return this.#isReading ? 0 : this.#deps.now() - this.#usedAt
  }

  async begin(): Promise<void> {
    await this.#read(() => this.#frozen.hasMetadata)
  }

  /**
   * Returns the next page of entries. Only the last page may be empty.
   * @throws CopyRefusedError
   */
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

  /** Called when the requester no longer needs the copy. */
  close(): void {
    void this.end(new CopyRefusedError('CLOSED', 'the shard copy was closed'))
  }

  /** Releases the store view. Later reads throw `reason`. */
  async end(reason: CopyRefusedError): Promise<void> {
    if (this.#end !== null) return
    this.#end = reason
    this.#ready = []
    this.#deps.ended(this)
    await this.#deps.view
      .close()
      .catch((error: unknown) => this.#deps.event({ code: 'copy_failed', reason: String(error) }))
  }

  /** Reads rows until `isEnough` returns true or no rows remain. */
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
    // A view that was closed during the read returns no rows, which must not be mistaken for the end of the shard.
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
