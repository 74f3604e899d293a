// Writes what apply changed into the state store, whole replicas at a time, and then lets the log be deleted up to there
// (docs/internals/storage.md).
import { encodeConfiguration } from '@quorate/protocol'
import type { ReplicaCheckpoint, ReplicaHead, Storage } from '@quorate/storage'
import { asError, type Timer } from '@quorate/runtime'
import type { NodeContext } from '../../base/context.ts'
import type { MemorySizes } from '../group/memory-sizes.ts'
import type { Journal } from '../../base/journal.ts'
import type { Replica } from '../group/replica.ts'
import type { SpaceReclaimer } from './space-reclaimer.ts'

interface CheckpointedReplica {
  readonly replica: Replica
  /** The log behind `compactionIndexMax` is needed by snapshots under way, or by followers that have just installed one. */
  readonly sender: { readonly compactionIndexMax: number }
}

export interface CheckpointerDeps extends Pick<NodeContext, 'settings' | 'now' | 'timers' | 'halt'> {
  readonly storage: Pick<Storage, 'store' | 'log' | 'sizes'>
  readonly memorySizes: Pick<MemorySizes, 'changedBytesMax'>
  readonly journal: Pick<Journal, 'append' | 'whenSynced'>
  readonly replicas: {
    get(group: number): CheckpointedReplica | undefined
    all(): Iterable<CheckpointedReplica>
  }
  readonly reclaimer: Pick<SpaceReclaimer, 'maybeReclaim' | 'close'>
}

interface CheckpointRequest {
  readonly group: number
  readonly resolve: (checkpoint: number) => void
  readonly reject: (error: Error) => void
}

/** Pause before the next checkpoint if something waits for one. */
const RESCHEDULE_MS = 2

/** At most one checkpoint, install or removal is under way at a time (`exclusively`). */
export class Checkpointer {
  readonly #deps: CheckpointerDeps
  /** Newest durable head of each group, and the checkpoint that wrote it. */
  readonly #durable = new Map<number, { readonly head: ReplicaHead; readonly checkpoint: number }>()
  #chain: Promise<void> = Promise.resolve()
  #busy = false
  #lastAt: number
  #lastBytes = 0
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

  /** Notes a head that recovery or a snapshot install made durable. */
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

  /** Returns the index that the group's newest durable checkpoint has applied; 0 if there is none. */
  durableIndex(group: number): number {
    return this.#durable.get(group)?.head.appliedIndex ?? 0
  }

  durableHead(group: number): ReplicaHead | null {
    return this.#durable.get(group)?.head ?? null
  }

  /** Makes a checkpoint that includes everything the group has applied by now. Resolves with its number. */
  now(group: number): Promise<number> {
    return new Promise((resolve, reject) => {
      if (this.#stopped) return reject(new Error('the node is shutting down'))
      this.#wanted.push({ group, resolve, reject })
      this.#start()
    })
  }

  /** Runs `work` alone: no checkpoint begins before it ends. */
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

  /** Calls `again` once, after the next checkpoint, and asks for that checkpoint. */
  onRelease(again: () => void): void {
    this.#onRelease.add(again)
    this.#start()
  }

  /**
   * Deletes the log up to durable checkpoints, but only as much as the log asks for. The rest stays for followers that lag, which would
   * need a snapshot otherwise. Called after each checkpoint, and regularly in between, as the log may have begun a new file.
   */
  compact(): void {
    for (const wanted of this.#deps.storage.log.compactionWanted()) {
      const { group } = wanted
      const durable = this.#durable.get(group)
      const hosted = this.#deps.replicas.get(group)
      if (durable === undefined || hosted === undefined) continue
      const { replica, sender } = hosted
      if (replica.condition !== 'live' || replica.installing) continue
      // This may be less than the log asks for: more may be written during a checkpoint than the log is to keep.
      const index = Math.min(wanted.index, durable.head.appliedIndex, sender.compactionIndexMax)
      const term = index < replica.firstIndex ? null : replica.raft.termAt(index)
      if (term === null) continue
      const placed = replica.raft.configurationAt(index)
      // The core is told first, as it asserts that compaction passes neither the applied index nor the beginning of the log.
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

  /** Ends the checkpointer, after the checkpoint under way. */
  async stop(): Promise<void> {
    this.#stopped = true
    this.#deps.reclaimer.close()
    this.#timer?.cancel()
    this.#rescheduleTimer?.cancel()
    for (const wanted of this.#wanted.splice(0)) wanted.reject(new Error('the node is shutting down'))
    await this.#chain
  }

  /**
   * Begins the next checkpoint if something waits for it, in a later turn: one that has nothing to write ends at once, and would begin
   * again for ever.
   */
  #scheduleNext(): void {
    if (
      this.#stopped ||
      this.#rescheduleTimer !== null ||
      (this.#wanted.length === 0 && this.#onRelease.size === 0)
    )
      return
    this.#rescheduleTimer = this.#deps.timers.after(RESCHEDULE_MS, () => {
      this.#rescheduleTimer = null
      this.#start()
    })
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
    const { settings, storage, memorySizes, now } = this.#deps
    const elapsed = now() - this.#lastAt
    if (elapsed < settings.checkpointMsMin) return false
    // A small disk, or little memory, wants checkpoints more often than the settings.
    const logBytesMax = Math.min(
      settings.checkpointLogBytes,
      storage.sizes.checkpointLogBytesMax,
      memorySizes.changedBytesMax / 4,
    )
    return (
      storage.log.stats.bytesWritten - this.#lastBytes >= logBytesMax || elapsed >= settings.checkpointMsMax
    )
  }

  #start(): void {
    if (this.#busy || this.#stopped) return
    this.exclusively(() => this.#checkpoint()).catch((error: unknown) => {
      this.#deps.halt(asError(error))
    })
  }

  async #checkpoint(): Promise<void> {
    const wanted = this.#wanted
    this.#wanted = []
    const { storage, journal, replicas } = this.#deps
    const { store, log } = storage
    this.#lastAt = this.#deps.now()
    this.#lastBytes = log.stats.bytesWritten
    const chosen: { readonly replica: Replica; readonly checkpoint: ReplicaCheckpoint }[] = []
    for (const { replica } of replicas.all()) {
      if (replica.condition !== 'live' || replica.installing) continue
      if (replica.state.appliedIndex === this.durableIndex(replica.group)) continue
      chosen.push({ replica, checkpoint: freeze(replica) })
    }
    if (chosen.length > 0) {
      // A checkpoint must never be ahead of this node's own log (rule 13). It waits for the sync after the freeze, not before it: a leader
      // with a slower disk than its followers always has applied more than it has synced, and would never get to freeze.
      await journal.whenSynced()
      const number = await store.checkpoint(
        chosen.map((one) => one.checkpoint),
        log.syncedPosition,
      )
      for (const { replica, checkpoint } of chosen) {
        replica.released()
        this.adopt(checkpoint.head, number)
      }
    }
    this.#deps.reclaimer.maybeReclaim()
    for (const one of wanted) one.resolve(store.checkpointNumber)
    this.compact()
    const waiting = [...this.#onRelease]
    this.#onRelease.clear()
    for (const again of waiting) again()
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
