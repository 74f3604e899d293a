// The watchers of the `watch` workload. Each chooses its target and behaviour at random, and records every event it receives.
import type { Cache, WatchEvent, WatchTarget } from '@quorate/client'
import { QuorateError } from '@quorate/protocol'
import { setMaxListeners } from 'node:events'
import type { ReceivedEvent, Stream, StreamEvent } from '../check/watch/stream.ts'
import type { SeededRandom } from '../seeded-random.ts'
import { cacheOf } from './cache-of.ts'
import { families, WATCH_PREFIX, watchedKeys } from './watch-writes.ts'
import type { Worker, WorkerClock } from './worker.ts'
import type { WorkloadClient } from '../store/client.ts'
import type { WorkloadContext } from './workload.ts'

/** Half of the watches last until the end. The others end after about this time, so that new watches begin under faults. */
const WATCH_MS_MEAN = 8_000
/** A resuming watcher disconnects after about this time, and reconnects after at most `AWAY_MS_MAX`. */
const RESUME_MS_MEAN = 4_000
const AWAY_MS_MAX = 1_500
const SLOW_FRACTION = 0.25
/** The longest stall of a slow watcher, and also the mean time between its stalls. */
const STALL_MS = 3_000
const RECONNECT_MS = 500
/** A delay just long enough that, in the history, a read starts after the event that triggered it. */
const EPSILON_MS = 0.001

interface Watched extends Stream {
  readonly target: WatchTarget
  readonly received: ReceivedEvent[]
  readyMs: number
  isOpen: boolean
  /** The clock of the process that consumes the stream, or null while there is no consumer. */
  listener: WorkerClock | null
}

/** A process that consumes a watch. */
interface Listener extends Pick<Worker, 'clock' | 'random'> {
  readonly cache: Cache
  readonly run?: Worker['run']
}

export class Watchers {
  readonly streams: Watched[] = []
  /** The errors with which watches have ended. No fault may end a watch. */
  readonly failures: string[] = []
  readonly #context: WorkloadContext
  /** The fraction of events after which a watcher reads the key. */
  readonly #readFraction: number
  /** Deduplicates events. All watchers receive the same events, and a copy per watcher would use too much memory in a long run. */
  readonly #interned = new Map<string, StreamEvent>()
  readonly #ending = new AbortController()
  #isDraining = false

  constructor(context: WorkloadContext, readFraction: number) {
    // Every watch listens to this signal.
    setMaxListeners(0, this.#ending.signal)
    this.#context = context
    this.#readFraction = readFraction
  }

  /** Runs one watch on the worker's client, for a random duration or until the workload ends. */
  readonly step = async (worker: Worker): Promise<void> => {
    const { name, client, clock, random, run } = worker
    if (this.#isDraining) return clock.sleep(RECONNECT_MS)
    const untilMs = random.chance(0.5) ? Infinity : clock.nowMs() + random.exponential(WATCH_MS_MEAN)
    await this.#listen(this.#draw(name, random), { cache: cacheOf(client), clock, random, run }, untilMs)
  }

  /** Consumes one stream through a series of clients. Each client stops after a while, and the next resumes from the last cursor. */
  async resumeRepeatedly(name: string): Promise<void> {
    const { clock, random } = this.#context
    let stream: Watched | undefined
    let cursor: string | undefined
    while (!this.#ending.signal.aborted) {
      const client = await this.#connect()
      if (client === null) continue
      stream ??= this.#draw(name, random)
      if (cursor !== undefined) stream.received.push({ event: { type: 'resumed' }, atMs: clock.nowMs() })
      // One client in four stops immediately, which often interrupts the initial scan for `current` or the replay of missed changes.
      const untilMs = clock.nowMs() + (random.chance(0.25) ? 0 : random.exponential(RESUME_MS_MEAN))
      cursor = await this.#listen(stream, { cache: cacheOf(client), clock, random }, untilMs, cursor)
      await client.close()
      if (cursor === undefined) return
      if (!this.#isDraining) await clock.sleep(random.between(0, AWAY_MS_MAX))
    }
  }

  /** After this call, watchers only consume events. They no longer stall, read keys or stop. */
  drain(): void {
    this.#isDraining = true
  }

  /**
   * Sets `isOpen` on the streams that still have a live consumer. Crashed clients are excluded because a sleep on their clock never
   * resolves.
   */
  async markOpen(waitMs: number): Promise<void> {
    for (const stream of this.streams)
      void stream.listener?.sleep(EPSILON_MS).then(() => (stream.isOpen = stream.listener !== null))
    await this.#context.clock.sleep(waitMs)
  }

  end(): void {
    this.#ending.abort()
  }

  #draw(watcher: string, random: SeededRandom): Watched {
    const prefix = random.pick([
      WATCH_PREFIX,
      WATCH_PREFIX,
      `${WATCH_PREFIX}${random.below(2)}`,
      random.pick(families),
    ])
    const key = random.chance(0.2) ? random.pick(watchedKeys) : null
    const stream: Watched = {
      name: `watch ${this.streams.length + 1} of ${watcher}`,
      target: key === null ? { prefix } : { key },
      keys: key === null ? watchedKeys.filter((one) => one.startsWith(prefix)) : [key],
      hasCurrent: random.chance(0.5),
      hasRenewals: random.chance(0.3),
      openedMs: this.#context.clock.nowMs(),
      readyMs: Infinity,
      received: [],
      isOpen: false,
      listener: null,
    }
    this.streams.push(stream)
    return stream
  }

  /**
   * Records events up to the first change after `untilMs`, and resolves with that change's cursor. Resolves with undefined if the watch has
   * ended permanently.
   */
  async #listen(
    stream: Watched,
    { cache, clock, random, run }: Listener,
    untilMs: number,
    cursor?: string,
  ): Promise<string | undefined> {
    const { signal } = this.#ending
    const { target, hasCurrent: current, hasRenewals: renewals } = stream
    const watch = cache.watch(target, { current, renewals, cursor, signal })
    const noteReady = (): void => void (stream.readyMs = Math.min(stream.readyMs, clock.nowMs()))
    // Ignore a rejection, because the loop below throws the same error.
    watch.ready.then(noteReady, () => {})
    const nextStall = (): number => clock.nowMs() + random.exponential(STALL_MS)
    let stallAtMs = random.chance(SLOW_FRACTION) ? nextStall() : Infinity
    stream.listener = clock
    try {
      for await (const event of watch) {
        stream.received.push({ event: this.#intern(event), atMs: clock.nowMs() })
        if (this.#isDraining || (event.type !== 'set' && event.type !== 'gone')) continue
        if (clock.nowMs() >= untilMs) return event.cursor
        if (run !== undefined && random.chance(this.#readFraction)) {
          await clock.sleep(EPSILON_MS)
          await run({ f: 'get', key: event.key })
        }
        if (clock.nowMs() < stallAtMs) continue
        await clock.sleep(random.between(0, STALL_MS))
        stallAtMs = nextStall()
      }
      if (!signal.aborted) this.failures.push(`${stream.name} ended unexpectedly`)
    } catch (error) {
      if (!(error instanceof QuorateError) && error !== signal.reason) throw error
      if (!signal.aborted) this.failures.push(`${stream.name} ended with ${String(error)}`)
    } finally {
      stream.listener = null
    }
    return undefined
  }

  #intern(event: WatchEvent): StreamEvent {
    const streamEvent = toStreamEvent(event)
    const name = JSON.stringify(streamEvent)
    if (!this.#interned.has(name)) this.#interned.set(name, streamEvent)
    return this.#interned.get(name) ?? streamEvent
  }

  /** Resolves with null, after a pause, if no node answers. */
  #connect(): Promise<WorkloadClient | null> {
    return this.#context.connect().catch(() => this.#context.clock.sleep(RECONNECT_MS).then(() => null))
  }
}

function toStreamEvent(event: WatchEvent): StreamEvent {
  if (event.type === 'current' || event.type === 'gap') return { type: event.type }
  const { key, version } = event
  if (event.type === 'set')
    return { type: 'set', key, version, value: event.value, hasTtl: event.ttl !== undefined }
  return { type: 'gone', key, version, why: event.why }
}
