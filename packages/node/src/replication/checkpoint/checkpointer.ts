// Writes applied changes to the state store, each replica atomically, and then compacts the log up to that checkpoint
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
  /** The log after `compactionIndexMax` is still needed by snapshots in flight, or by followers that have just installed a snapshot. */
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

/** Delay before the next checkpoint when a caller is waiting for it. */
const RESCHEDULE_MS = 2

/** Runs at most one checkpoint, snapshot install or replica removal at a time (see `exclusively`). */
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

  /** Requests a checkpoint, and calls `again` once when the next checkpoint completes. */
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
    for (const wanted of this.#deps.storage.log.compactionWanted()) {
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
   * Schedules another checkpoint if a caller is waiting for it. A timer is needed because a checkpoint with nothing to write finishes
   * immediately, and would otherwise restart in a busy loop.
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
    // A small disk or little memory requires more frequent checkpoints than the settings specify.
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
      // A checkpoint must never be ahead of this node's own log (rule 13), so wait for the log sync. The state is frozen before this wait,
      // because a leader with a slower disk than its followers may never reach a moment when everything applied is also synced.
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
