// Frees the entries of flushed databases at a shard's leader, and then ends each flush (docs/internals/flush.md).
//
// It keeps no state that matters: the next leader walks the database again, and finds the entries that are left.
import { limits, type Victim } from '@quorate/protocol'
import { asError, type Timer } from '@quorate/runtime'
import { type Flush, isServed, type ShardState } from '@quorate/state-machine'
import type { ReplicaHost } from '../replication/group/host.ts'
import type { Replica } from '../replication/group/replica.ts'
import { type MovingShard, noKey } from './moving-shard.ts'

/** The pause between two steps, which leaves the shard to its clients. */
const PAUSE_MS = 5
const RETRY_MS = 100
/** A flush waits this long for the next of its pages to be freed. The slot's other garbage may never run out. */
const PAGES_WAIT_MS = 1_000

export interface FlushCollectorDeps {
  readonly host: Pick<ReplicaHost, 'timers'>
  readonly replica: Pick<Replica<ShardState>, 'state' | 'failed'>
  readonly moving: Pick<MovingShard, 'group' | 'leads' | 'mayDelete' | 'propose' | 'versions'>
  /** Returns true while the garbage collector has pinned pages of the slot to free. */
  readonly hasGarbage: (slot: number) => boolean
}

export class FlushCollector {
  readonly #deps: FlushCollectorDeps
  /** The slots that have a task. */
  readonly #slots = new Set<number>()
  readonly #timers = new Set<Timer>()
  #isStopped = false

  constructor(deps: FlushCollectorDeps) {
    this.#deps = deps
  }

  /** Called after log entries were applied. */
  maybeStart(): void {
    const { replica } = this.#deps
    if (replica.state.flushes.isEmpty) return
    for (const { slot } of replica.state.flushes.all)
      if (!this.#slots.has(slot) && this.#dueIn(slot) !== undefined)
        this.#work(slot).catch((error: unknown) => replica.failed(asError(error)))
  }

  /** Stops all tasks by cancelling their timers, so that a paused task never resumes. */
  stop(): void {
    this.#isStopped = true
    for (const timer of this.#timers) timer.cancel()
  }

  #dueIn(slot: number): Flush | undefined {
    const { moving, replica } = this.#deps
    const mayFree = !this.#isStopped && moving.leads && isServed(replica.state.slotOwner(slot).state)
    return mayFree ? replica.state.flushes.of(slot) : undefined
  }

  async #work(slot: number): Promise<void> {
    this.#slots.add(slot)
    for (let flush = this.#dueIn(slot); flush !== undefined; flush = this.#dueIn(slot)) {
      const isFreed = await this.#freeEntries(flush)
      if (isFreed) await this.#waitForPages(flush)
      // If the database was flushed again meanwhile, this victim names no flush, and the loop goes on.
      if (!isFreed || !(await this.#remove([{ key: flush.prefix, version: flush.version }])))
        await this.#pause(RETRY_MS)
    }
    this.#slots.delete(slot)
  }

  /** Resolves with true only if all entries of the flush are certainly gone, because ending the flush would bring the others back. */
  async #freeEntries({ slot, prefix }: Flush): Promise<boolean> {
    const { moving, replica } = this.#deps
    const { epoch } = replica.state.slotOwner(slot)
    for (let after = noKey; ;) {
      const page = await moving.versions({
        slots: [slot],
        after,
        prefix,
        limit: limits.evictEntries,
        isFlushed: true,
      })
      if (page === null || (page.entries.length > 0 && !(await this.#remove(page.entries)))) return false
      // Apply skips the victims of a slot that a recovery has closed. The slot has another epoch once it is served again.
      if (this.#dueIn(slot) === undefined || replica.state.slotOwner(slot).epoch !== epoch) return false
      if (page.next === null) return true
      after = page.next.after
      await this.#pause(PAUSE_MS)
    }
  }

  /** The pages of flushed collections would count against the database's quota again once the flush has ended. */
  async #waitForPages({ slot, version }: Flush): Promise<void> {
    for (let [bytes, idleMs] = [Infinity, 0]; idleMs < PAGES_WAIT_MS && this.#deps.hasGarbage(slot);) {
      const flush = this.#dueIn(slot)
      if (flush?.version !== version || flush.bytes === 0) return
      idleMs = flush.bytes < bytes ? 0 : idleMs + PAUSE_MS
      bytes = flush.bytes
      await this.#pause(PAUSE_MS)
    }
  }

  /** Resolves with true once the section is applied. A full disk does not stop it, but full memory does, as for any deletion. */
  async #remove(victims: readonly Victim[]): Promise<boolean> {
    const { moving } = this.#deps
    while (!moving.mayDelete) await this.#pause(RETRY_MS)
    if (this.#isStopped || !moving.leads) return false
    const answer = await moving.propose({ kind: 'evict', group: moving.group, victims, inDatabases: true })
    return answer?.type === 'applied'
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      if (this.#isStopped) return
      const timer = this.#deps.host.timers.after(ms, () => {
        this.#timers.delete(timer)
        resolve()
      })
      this.#timers.add(timer)
    })
  }
}
