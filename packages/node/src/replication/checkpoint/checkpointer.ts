// Writes applied changes to the state store, each replica atomically, and then compacts the log up to that checkpoint
// (docs/internals/storage.md).
//
// A checkpoint starts after 64 MiB of log or of changes in memory, or after 10 seconds. A smaller amount would shorten a restart, but
// make filling a cluster much slower. Unless a caller waits for it, it is spread over several steps (checkpoint-plan.ts).
import { encodeConfiguration } from '@quorate/protocol'
import type { ReplicaCheckpoint, ReplicaHead, Storage } from '@quorate/storage'
import { asError, type Timer } from '@quorate/runtime'
import type { NodeContext } from '../../base/context.ts'
import type { MemoryBudget } from '../group/memory-budget.ts'
import type { MemorySizes } from '../group/memory-sizes.ts'
import type { Journal } from '../../base/journal.ts'
import type { Replica } from '../group/replica.ts'
import { type CheckpointStep, inBatches, planSteps } from './checkpoint-plan.ts'
import { extendedRetentionBytes, type NodeSizes, writeBufferBytes } from './disk-sizes.ts'
import type { SpaceReclaimer } from './space-reclaimer.ts'

interface CheckpointedReplica {
  readonly replica: Replica
  /** The log after `compactionIndexMax` is still needed by snapshots in flight, or by followers that have just installed a snapshot. */
  readonly sender: { readonly compactionIndexMax: number }
}

export interface CheckpointerDeps extends Pick<NodeContext, 'settings' | 'now' | 'timers' | 'halt'> {
  readonly storage: Pick<Storage, 'store' | 'log' | 'sizes' | 'hasHeadroomAfter'>
  readonly memorySizes: Pick<MemorySizes, 'changedBytesMax'>
  readonly memory: Pick<MemoryBudget, 'bytes' | 'admission' | 'trimSpareChunks'>
  readonly journal: Pick<Journal, 'append' | 'whenSynced'>
  readonly replicas: {
    get(group: number): CheckpointedReplica | undefined
    all(): Iterable<CheckpointedReplica>
    /** Approximate size of all replicas in the store, in bytes. */
    readonly storedBytes: number
  }
  readonly reclaimer: Pick<SpaceReclaimer, 'maybeReclaim' | 'close'>
}

interface CheckpointRequest {
  readonly group: number
  readonly resolve: (checkpoint: number) => void
  readonly reject: (error: Error) => void
}

interface FrozenReplica {
  readonly replica: Replica
  readonly checkpoint: ReplicaCheckpoint
  /** The memory that the frozen changes use. */
  readonly bytes: number
}

/** Delay before the next checkpoint when a caller is waiting for it. */
const RESCHEDULE_MS = 2
/** Optimized code hashes all slots in about this time, so mostly a process's first checkpoints need several turns. */
const HASH_SLICE_MS = 4

/** Runs at most one checkpoint, snapshot install or replica removal at a time (see `exclusively`). */
export class Checkpointer {
  readonly #deps: CheckpointerDeps
  /** Newest durable head of each group, and the checkpoint that wrote it. */
  readonly #durable = new Map<number, { readonly head: ReplicaHead; readonly checkpoint: number }>()
  #chain: Promise<void> = Promise.resolve()
  #busy = false
  #lastAt: number
  #lastBytes = 0
  /** The remaining steps of a spread checkpoint, in order. Invariant: no replica is frozen between two steps. */
  #steps: CheckpointStep[] = []
  /** The rate of changes before the newest checkpoint. */
  #changedBytesPerMs = 0
  #wanted: CheckpointRequest[] = []
  readonly #onRelease = new Set<() => void>()
  #timer: Timer | null = null
  #rescheduleTimer: Timer | null = null
  #stopped = false

  constructor(deps: CheckpointerDeps) {
    this.#deps = deps
    this.#lastAt = deps.now()
    this.#arm()
  }

  /** Records a replica head that recovery or a snapshot install made durable. */
  adopt(head: ReplicaHead, checkpoint: number): void {
    this.#durable.set(head.group, { head, checkpoint })
  }

  /** Forgets a group whose replica was removed. */
  forget(group: number): void {
    this.#durable.delete(group)
    for (const wanted of this.#wanted.filter((one) => one.group === group))
      wanted.reject(new Error(`the replica of group ${group} was removed`))
    this.#wanted = this.#wanted.filter((one) => one.group !== group)
  }

  /** Returns the applied index of the group's newest durable checkpoint, or 0 if there is none. */
  durableIndex(group: number): number {
    return this.#durable.get(group)?.head.appliedIndex ?? 0
  }

  durableHead(group: number): ReplicaHead | null {
    return this.#durable.get(group)?.head ?? null
  }

  /** Writes a checkpoint that includes everything the group has applied so far. Resolves with the checkpoint's number. */
  now(group: number): Promise<number> {
    return new Promise((resolve, reject) => {
      if (this.#stopped) return reject(new Error('the node is shutting down'))
      this.#wanted.push({ group, resolve, reject })
      this.#start()
    })
  }

  /** Runs `work` exclusively: no checkpoint starts until it has finished. */
  exclusively<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#chain.then(() => {
      this.#busy = true
      return work()
    })
    const ended = (): void => {
      this.#busy = false
      this.#scheduleNext()
    }
    this.#chain = result.then(ended, ended)
    return result
  }

  /** Requests a checkpoint, and calls `again` once when the next checkpoint, or the step in progress, completes. */
  onRelease(again: () => void): void {
    this.#onRelease.add(again)
    this.#start()
  }

  /**
   * Compacts the log as far as `compactionWanted` requests, but never beyond a durable checkpoint. The remaining entries spare lagging
   * followers a snapshot.
   *
   * Called after each checkpoint, and also periodically, because the log may have started a new file.
   */
  compact(): void {
    const { log } = this.#deps.storage
    log.extendRetention(this.#hasLaggingFollower() ? extendedRetentionBytes(this.#sizes()) : 0)
    for (const wanted of log.compactionWanted()) {
      const { group } = wanted
      const durable = this.#durable.get(group)
      const hosted = this.#deps.replicas.get(group)
      if (durable === undefined || hosted === undefined) continue
      const { replica, sender } = hosted
      if (replica.condition !== 'live' || replica.installing) continue
      // This index may be lower than the log requested, because the writes during one checkpoint can exceed the log's target size.
      const index = Math.min(wanted.index, durable.head.appliedIndex, sender.compactionIndexMax)
      const term = index < replica.firstIndex ? null : replica.raft.termAt(index)
      if (term === null) continue
      const placed = replica.raft.configurationAt(index)
      // Notify the Raft core first, because it asserts that the compaction index lies between the start of the log and the applied index.
      replica.step({ type: 'compacted', index })
      this.#deps.journal.append({
        kind: 'compacted',
        group,
        incarnation: replica.incarnation,
        index,
        term,
        checkpoint: durable.checkpoint,
        configuration: encodeConfiguration(placed.configuration),
        configurationIndex: placed.index,
      })
    }
  }

  /** Stops the checkpointer, and waits for the checkpoint in progress. */
  async stop(): Promise<void> {
    this.#stopped = true
    this.#deps.reclaimer.close()
    this.#timer?.cancel()
    this.#rescheduleTimer?.cancel()
    for (const wanted of this.#wanted.splice(0)) wanted.reject(new Error('the node is shutting down'))
    await this.#chain
  }

  /**
   * Schedules the next step, or another checkpoint if a caller is waiting for it. A timer is needed because a checkpoint with nothing to
   * write finishes immediately, and would otherwise restart in a busy loop.
   */
  #scheduleNext(): void {
    this.#rescheduleTimer?.cancel()
    const afterMs = this.#isAwaited ? 0 : this.#steps[0]?.afterMs
    if (this.#stopped || afterMs === undefined) return
    const delayMs = Math.max(RESCHEDULE_MS, this.#lastAt + afterMs - this.#deps.now())
    this.#rescheduleTimer = this.#deps.timers.after(delayMs, () => this.#start())
  }

  get #isAwaited(): boolean {
    return this.#wanted.length > 0 || this.#onRelease.size > 0
  }

  #arm(): void {
    const { checkpointMsMin } = this.#deps.settings
    this.#timer = this.#deps.timers.after(checkpointMsMin / 2, () => {
      if (this.#stopped) return
      if (this.#due()) this.#start()
      else this.compact()
      this.#arm()
    })
  }

  #due(): boolean {
    const { settings, storage, memory, memorySizes, now } = this.#deps
    const elapsed = now() - this.#lastAt
    if (elapsed < settings.checkpointMsMin) return false
    // A small disk or little memory requires more frequent checkpoints than the settings specify.
    const logBytesMax = Math.min(
      settings.checkpointLogBytes,
      storage.sizes.checkpointLogBytesMax,
      memorySizes.changedBytesMax / 4,
    )
    // Sweeps and deletions change much more in memory than they write to the log.
    const bytes = Math.max(storage.log.stats.bytesWritten - this.#lastBytes, memory.bytes)
    return bytes >= logBytesMax || elapsed >= settings.checkpointMsMax
  }

  #start(): void {
    if (this.#busy || this.#stopped) return
    this.exclusively(() => this.#checkpoint()).catch((error: unknown) => {
      this.#deps.halt(asError(error))
    })
  }

  /** Returns the groups to write now, or null for all. Continues a spread checkpoint if it can, and otherwise begins a new one. */
  #nextGroups(): ReadonlySet<number> | null {
    const { storage, replicas, settings, memory, now } = this.#deps
    // A checkpoint that is due before the last one has ended shows that the load has risen.
    const isUrgent = this.#isAwaited || memory.admission !== 'open' || (this.#steps.length > 0 && this.#due())
    if (isUrgent || this.#steps.length === 0) {
      const elapsedMs = Math.max(1, now() - this.#lastAt)
      this.#lastAt = now()
      this.#lastBytes = storage.log.stats.bytesWritten
      memory.trimSpareChunks()
      const changed = Array.from(replicas.all(), ({ replica }) => replica)
        .filter((replica) => this.#hasChanges(replica))
        .map(({ group, state }) => ({ group, bytes: state.overlayBytes }))
      this.#changedBytesPerMs = changed.reduce((sum, { bytes }) => sum + bytes, 0) / elapsedMs
      this.#steps = isUrgent ? [] : planSteps(changed, elapsedMs, settings)
    }
    return this.#steps.shift()?.groups ?? null
  }

  async #checkpoint(): Promise<void> {
    const { storage, journal, replicas, settings, memorySizes } = this.#deps
    const groups = this.#nextGroups()
    const isIncluded = (group: number): boolean => groups?.has(group) ?? true
    // Most of a freeze is the hashing of changed slots. The replicas are frozen in one turn, so that part is done beforehand, in slices.
    let sliceAt = this.#deps.now()
    for (const { replica } of replicas.all()) {
      if (!isIncluded(replica.group)) continue
      if (replica.condition === 'live' && replica.state.overlayBytes > 0) replica.state.stateHash()
      if (this.#deps.now() - sliceAt < HASH_SLICE_MS) continue
      await new Promise<void>((resolve) => this.#deps.timers.endOfTurn(resolve))
      sliceAt = this.#deps.now()
    }
    // A replica between two parts of a log entry is left to the next checkpoint, and so are the requests for it.
    const mustWait = ({ group }: CheckpointRequest): boolean =>
      !isIncluded(group) ||
      (replicas.get(group)?.replica.state.isPartlyApplied === true &&
        replicas.get(group)?.replica.condition === 'live')
    const wanted = this.#wanted.filter((request) => !mustWait(request))
    this.#wanted = this.#wanted.filter(mustWait)
    const { store } = storage
    const chosen: FrozenReplica[] = []
    for (const { replica } of replicas.all()) {
      if (!isIncluded(replica.group) || !this.#hasChanges(replica)) continue
      if (replica.state.isPartlyApplied === true) continue
      chosen.push({ replica, bytes: replica.state.overlayBytes, checkpoint: freeze(replica) })
    }
    if (chosen.length > 0) {
      // A checkpoint must never be ahead of this node's own log (rule 13), so wait for the log sync. The state is frozen before this wait,
      // because a leader with a slower disk than its followers may never reach a moment when everything applied is also synced.
      await journal.whenSynced()
      const batches = inBatches(chosen, settings)
      const bufferBytes = writeBufferBytes(this.#sizes(), this.#changedBytesPerMs)
      for (const batch of batches) {
        // A flush after each batch would make several small tables, and LevelDB starts a compaction after every four.
        const isLast = batch === batches.at(-1) && this.#steps.length === 0
        store.resizeWriteBuffer(isLast ? bufferBytes : memorySizes.changedBytesMax)
        await this.#write(batch)
      }
    } else if (groups !== null) {
      // Otherwise the large buffer of an earlier step could remain, and a snapshot would fill it.
      store.resizeWriteBuffer(writeBufferBytes(this.#sizes(), this.#changedBytesPerMs))
    }
    // Between two steps, a shard that is being emptied loses so little that it would seem to have stopped shrinking.
    if (this.#steps.length === 0) this.#deps.reclaimer.maybeReclaim()
    for (const one of wanted) one.resolve(store.checkpointNumber)
    this.compact()
    const waiting = [...this.#onRelease]
    this.#onRelease.clear()
    for (const again of waiting) again()
  }

  #hasChanges({ group, condition, installing, state }: Replica): boolean {
    return condition === 'live' && !installing && state.appliedIndex !== this.durableIndex(group)
  }

  async #write(batch: readonly FrozenReplica[]): Promise<void> {
    const { store, log } = this.#deps.storage
    const number = await store.checkpoint(
      batch.map((one) => one.checkpoint),
      log.syncedPosition,
    )
    for (const { replica, checkpoint } of batch) {
      replica.released()
      this.adopt(checkpoint.head, number)
    }
  }

  /** Returns true if a compaction up to the checkpoint could remove entries that a follower of a group led by this node lacks. */
  #hasLaggingFollower(): boolean {
    for (const { replica } of this.#deps.replicas.all()) {
      if (replica.condition !== 'live' || !replica.isLeader) continue
      const { raft, group, incarnation } = replica
      const { voters, outgoing, learners } = raft.configuration
      const lags = (peer: number): boolean =>
        peer !== incarnation && (raft.matchIndexOf(peer) ?? Infinity) < this.durableIndex(group)
      if (voters.some(lags) || outgoing.some(lags) || learners.some(lags)) return true
    }
    return false
  }

  #sizes(): NodeSizes {
    const { storage, replicas, memorySizes } = this.#deps
    return { storage, storedBytes: replicas.storedBytes, changedBytesMax: memorySizes.changedBytesMax }
  }
}

function freeze(replica: Replica): ReplicaCheckpoint {
  const frozen = replica.state.freeze()
  return {
    head: {
      group: replica.group,
      incarnation: replica.incarnation,
      generation: replica.generation,
      appliedIndex: frozen.appliedIndex,
      appliedTerm: frozen.appliedTerm,
      configuration: replica.appliedConfiguration,
      configurationIndex: replica.appliedConfigurationIndex,
      machine: frozen.machine,
    },
    changes: frozen.changes,
  }
}
