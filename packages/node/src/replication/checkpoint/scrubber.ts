// Reads everything in the state store about once per `scrubMs`, slowly, to find damage before it is needed (docs/internals/storage.md).
import { META_GROUP } from '@quorate/protocol'
import { asError, type Random, type Timer } from '@quorate/runtime'
import { createScrub, type Scrub } from '@quorate/state-machine'
import {
  DamagedRowError,
  type ReplicaHead,
  type StateSnapshot,
  type StateStore,
  type Storage,
} from '@quorate/storage'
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
    /** No view may be open while this is true, as LevelDB keeps files for a view that could go. */
    readonly lowOnSpace: boolean
    readonly sizes: Pick<Storage['sizes'], 'isSmall'>
  }
  readonly replicas: {
    /** Returns all replicas of the node, in whatever condition. */
    all(): Iterable<{ readonly replica: ScrubbedReplica }>
    /** About how many bytes the store holds for them. */
    readonly storedBytes: number
  }
  readonly checkpointer: Pick<Checkpointer, 'durableHead' | 'exclusively'>
}

/** Bytes that one step reads and checks: well under a millisecond of the event loop. */
const PAGE_BYTES = 65_536
/** Shortest pause between two pages (6 MiB/s), however much there is to read. If there is very much, a pass takes longer than `scrubMs`. */
const PAGE_MS_MIN = 10
/**
 * Longest pause between two pages (64 KiB/s), however little there is to read. While a view is open, LevelDB cannot drop what is
 * overwritten, so that a walk must not be stretched over the day. The pass rests after its walks instead.
 */
const PAGE_MS_MAX = 1_000
/** Pause before the next look whether a full disk has space again. */
const DISK_FULL_RETRY_MS = 10_000

interface Walk {
  readonly replica: ScrubbedReplica
  readonly head: ReplicaHead
  readonly view: StateSnapshot
  readonly scrub: Scrub
}

/**
 * A pass reads the live replicas one after another, each through a frozen view of its newest checkpoint, then checks the store's files by
 * LevelDB's own checksums, then rests until `scrubMs` are over. A difference condemns its replica, a damaged file all replicas of the node.
 * If a replica ended or installed a snapshot during its walk, the walk proves nothing.
 */
export class Scrubber {
  readonly #deps: ScrubberDeps
  #stopped = false
  #timer: Timer | null = null
  /** Ends the wait under way; there is at most one. */
  #cancelWait: () => void = () => {}
  #running: Promise<void> | null = null
  #rows = 0

  constructor(deps: ScrubberDeps) {
    this.#deps = deps
  }

  /** Starts the passes. Idempotent; without effect after `stop`. */
  start(): void {
    if (this.#stopped) return
    this.#running ??= this.#run().catch((error: unknown) => {
      // A store that is being closed refuses reads, which is no failure after `stop`.
      if (!this.#stopped) this.#deps.halt(asError(error))
    })
  }

  /** Resolves when no view is open any more. Waits for the page under way and nothing else. Idempotent. */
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
      await this.#pause(Math.max(startedAt + settings.scrubMs - now(), PAGE_MS_MIN))
    }
  }

  async #pass(): Promise<void> {
    const { replicas, random, event } = this.#deps
    this.#rows = 0
    const all = [...replicas.all()].map(({ replica }) => replica)
    // Begins at a random replica: a node that never runs for a whole pass would otherwise read the same replicas each time.
    const first = Math.floor(random.next() * all.length)
    let walked = 0
    for (const replica of [...all.slice(first), ...all.slice(0, first)])
      if (await this.#walk(replica)) walked += 1
    await this.#verifyFiles()
    if (!this.#stopped) event({ code: 'scrubbed', replicas: walked, rows: this.#rows })
  }

  /** Reads one replica, from its beginning again if the disk was full meanwhile. Returns true if it was read to its end and is sound. */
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

  /** Opens a view while nothing is written, so that it shows exactly the checkpoint of this head. */
  #open(replica: ScrubbedReplica): Walk | null {
    const { group, generation, condition } = replica
    const head = this.#deps.checkpointer.durableHead(group)
    // This may run after the stop, when nobody would close the view.
    if (this.#stopped || condition !== 'live' || head === null || head.generation !== generation) return null
    const scrub = group === META_GROUP ? createMetaScrub(head) : createScrub(group, head.machine)
    return { replica, head, scrub, view: this.#deps.storage.store.openSnapshot(group, generation) }
  }

  async #read(walk: Walk): Promise<boolean | 'full'> {
    const { replica, view, scrub } = walk
    for (;;) {
      await this.#pause(this.#pageMs())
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

  #pageMs(): number {
    const { storage, replicas, settings } = this.#deps
    // A small disk has no room for what a view holds for minutes: it is read as fast as ever allowed.
    if (storage.sizes.isSmall) return PAGE_MS_MIN
    const pages = replicas.storedBytes / PAGE_BYTES + 1
    return Math.min(Math.max(settings.scrubMs / pages, PAGE_MS_MIN), PAGE_MS_MAX)
  }

  /** Checks the store's files. A damaged one can hide a row or bring an older one back, of any replica. */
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

  /** Waits for `work`, but resolves with null on `stop`: the work may take long, and on a node that halts it may never end. */
  #unlessStopped<T>(work: Promise<T>): Promise<T | null> {
    // No `Promise.race` with one promise of the stop: the list of those that wait for it would grow with every page while the node runs.
    return new Promise((resolve, reject) => {
      this.#cancelWait = () => resolve(null)
      work.then(resolve, reject)
    })
  }
}
