// Reads the whole state store about once per `scrubMs`, to detect damage before the data is needed (docs/internals/storage.md).
//
// It compares the entries with each slot's count, bytes and hash, with the index of deadlines and with the head.
import { META_GROUP } from '@quorate/protocol'
import { asError, type Random, type Timer } from '@quorate/runtime'
import { createScrub, type Scrub } from '@quorate/state-machine'
import { DamagedRowError, type ReplicaHead, type StateSnapshot, type StateStore } from '@quorate/storage'
import { createMetaScrub } from './scrub-meta.ts'
import type { Checkpointer } from './checkpointer.ts'
import type { NodeContext } from '../../base/context.ts'
import type { Replica } from '../group/replica.ts'
import type { NodeSettings } from '../../base/settings.ts'

/** The part of a replica that the scrubber uses. */
export type ScrubbedReplica = Pick<Replica, 'group' | 'generation' | 'condition' | 'quarantine'>

export interface ScrubberDeps extends Pick<NodeContext, 'now' | 'timers' | 'event' | 'halt'> {
  readonly settings: Pick<NodeSettings, 'scrubMs'>
  readonly random: Pick<Random, 'next'>
  readonly storage: {
    readonly store: Pick<StateStore, 'openSnapshot' | 'verifyFiles'>
    /** No store snapshot may be open while this is true, because a snapshot keeps LevelDB from deleting obsolete files. */
    readonly lowOnSpace: boolean
  }
  readonly replicas: {
    /** Returns all replicas of the node, in whatever condition. */
    all(): Iterable<{ readonly replica: ScrubbedReplica }>
    /** Approximate size of all replicas in the store, in bytes. */
    readonly storedBytes: number
  }
  readonly checkpointer: Pick<Checkpointer, 'durableHead' | 'exclusively'>
}

/** Bytes read and checked per step. This blocks the event loop for well under a millisecond. */
const PAGE_BYTES = 65_536
/**
 * The pause between two pages (at most 32 MiB/s). It is short because an open view keeps the obsolete tables of all replicas on disk. With
 * a very large store, a pass still takes longer than `scrubMs`.
 */
const PAGE_MS = 2
/** A pass is spread over at most this long for each page, so that a small store is checked soon after a start. */
const PASS_MS_PER_PAGE = 1_000
/** Interval between checks of whether a full disk has free space again. */
const DISK_FULL_RETRY_MS = 10_000

interface Walk {
  readonly replica: ScrubbedReplica
  readonly head: ReplicaHead
  readonly view: StateSnapshot
  readonly scrub: Scrub
}

/**
 * Each pass has three steps:
 * 1. Read each live replica through a frozen view of its newest checkpoint, and sleep between replicas. A mismatch quarantines the replica,
 * unless it stopped or installed a snapshot during the read.
 * 2. Verify the store's files against LevelDB's own checksums. A damaged file quarantines all replicas of the node.
 * 3. Sleep for the rest of `scrubMs`.
 */
export class Scrubber {
  readonly #deps: ScrubberDeps
  #stopped = false
  #timer: Timer | null = null
  /** Cancels the current wait. The scrubber waits for only one thing at a time. */
  #cancelWait: () => void = () => {}
  #running: Promise<void> | null = null
  #rows = 0

  constructor(deps: ScrubberDeps) {
    this.#deps = deps
  }

  /** Starts scrubbing. Idempotent, and does nothing after `stop`. */
  start(): void {
    if (this.#stopped) return
    this.#running ??= this.#run().catch((error: unknown) => {
      // A closing store rejects reads, so errors are expected after `stop`.
      if (!this.#stopped) this.#deps.halt(asError(error))
    })
  }

  /** Resolves once all views of the store are closed. Waits only for the page being read. Idempotent. */
  async stop(): Promise<void> {
    this.#stopped = true
    this.#timer?.cancel()
    this.#cancelWait()
    await this.#running
  }

  async #run(): Promise<void> {
    const { now, settings } = this.#deps
    while (!this.#stopped) {
      const startedAt = now()
      await this.#pass()
      await this.#pause(Math.max(startedAt + settings.scrubMs - now(), PAGE_MS))
    }
  }

  async #pass(): Promise<void> {
    const { replicas, random, event, now } = this.#deps
    this.#rows = 0
    const all = [...replicas.all()].map(({ replica }) => replica)
    // Start at a random replica. Otherwise a node that never stays up for a whole pass would read the same replicas every time.
    const first = Math.floor(random.next() * all.length)
    let walked = 0
    const startedAt = now()
    for (const [at, replica] of [...all.slice(first), ...all.slice(0, first)].entries()) {
      // Sleeping first keeps the scrubber from competing with a node that has just started.
      const dueAt = startedAt + (this.#passMs() * (at + 1)) / (all.length + 1)
      await this.#pause(Math.max(dueAt - now(), PAGE_MS))
      if (await this.#walk(replica)) walked += 1
    }
    await this.#verifyFiles()
    if (!this.#stopped) event({ code: 'scrubbed', replicas: walked, rows: this.#rows })
  }

  /**
   * Reads one replica, and starts over if a full disk interrupts the read. Returns true if the replica was read completely and is intact.
   */
  async #walk(replica: ScrubbedReplica): Promise<boolean> {
    let isIntact: boolean | 'full'
    do {
      while (!this.#stopped && this.#deps.storage.lowOnSpace) await this.#pause(DISK_FULL_RETRY_MS)
      isIntact = await this.#walkOnce(replica)
    } while (isIntact === 'full')
    return isIntact
  }

  async #walkOnce(replica: ScrubbedReplica): Promise<boolean | 'full'> {
    if (this.#stopped) return false
    const walk = await this.#unlessStopped(
      this.#deps.checkpointer.exclusively(async () => this.#open(replica)),
    )
    if (walk === null) return false
    try {
      return await this.#read(walk)
    } catch (error) {
      if (!(error instanceof DamagedRowError)) throw error
      if (this.#isCurrent(walk)) replica.quarantine(`scrubber: ${error.message}`)
      return false
    } finally {
      await walk.view.close()
    }
  }

  /** Opens a view of the store. Runs while no checkpoint is being written, so the view matches the durable head exactly. */
  #open(replica: ScrubbedReplica): Walk | null {
    const { group, generation, condition } = replica
    const head = this.#deps.checkpointer.durableHead(group)
    // This may run after `stop`, and a view opened then would never be closed.
    if (this.#stopped || condition !== 'live' || head === null || head.generation !== generation) return null
    const scrub = group === META_GROUP ? createMetaScrub(head) : createScrub(group, head.machine)
    return { replica, head, scrub, view: this.#deps.storage.store.openSnapshot(group, generation) }
  }

  async #read(walk: Walk): Promise<boolean | 'full'> {
    const { replica, view, scrub } = walk
    for (;;) {
      await this.#pause(PAGE_MS)
      if (!this.#isCurrent(walk)) return false
      if (this.#deps.storage.lowOnSpace) return 'full'
      const page = await view.next(PAGE_BYTES)
      if (!this.#isCurrent(walk)) return false
      const difference = page.length === 0 ? scrub.finish() : scrub.rows(page)
      if (difference !== null) {
        replica.quarantine(`scrubber: ${difference}`)
        return false
      }
      if (page.length === 0) return true
      this.#rows += page.length
    }
  }

  #isCurrent({ replica, head }: Walk): boolean {
    if (this.#stopped || replica.condition !== 'live' || replica.generation !== head.generation) return false
    for (const hosted of this.#deps.replicas.all()) if (hosted.replica === replica) return true
    return false
  }

  /** Returns the time over which a pass spreads its replicas. */
  #passMs(): number {
    const { replicas, settings } = this.#deps
    return Math.min(settings.scrubMs, (replicas.storedBytes / PAGE_BYTES + 1) * PASS_MS_PER_PAGE)
  }

  /** Verifies the store's files. A damaged file can hide a row of any replica, or resurrect an older row. */
  async #verifyFiles(): Promise<void> {
    if (this.#stopped) return
    const damage = await this.#unlessStopped(this.#deps.storage.store.verifyFiles())
    if (damage === null || this.#stopped) return
    for (const { replica } of this.#deps.replicas.all())
      replica.quarantine(`scrubber: the state store: ${damage}`)
  }

  async #pause(delayMs: number): Promise<void> {
    if (this.#stopped) return
    await this.#unlessStopped(
      new Promise<void>((resolve) => {
        this.#timer = this.#deps.timers.after(delayMs, resolve)
      }),
    )
  }

  /** Waits for `work`, but resolves with null on `stop`, because the work may be slow and may never finish on a halting node. */
  #unlessStopped<T>(work: Promise<T>): Promise<T | null> {
    // `Promise.race` against a single stop promise would leak: that promise would gain a callback with every page for as long as the node
    // runs.
    return new Promise((resolve, reject) => {
      this.#cancelWait = () => resolve(null)
      work.then(resolve, reject)
    })
  }
}
