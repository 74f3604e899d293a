// The callers of one key in a client: when they read again, and which load's result they may share.
import assert from 'node:assert/strict'
import { QuorateError } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import { FILL_PAUSE_MS_MAX, FILL_PAUSE_MS_MIN } from '../limits.ts'
import type { ClientRuntime } from '../runtime.ts'
import type { LoadDependencies } from '../tags/dependencies.ts'
import { afterLease, type SeenLoad, shortIdOf } from './load-id.ts'
import { type LoadState, startedAfter } from './load-state.ts'
import type { LocalLoads } from './next-step.ts'
import type { SharedResult } from './shared-result.ts'

/** A load that this client runs for the callers of a key. */
export interface RunningLoad {
  readonly state: LoadState
  abort(reason: unknown): void
}

export interface LoadResult {
  /** The `number` of the load. */
  readonly load: number
  /** The caller that supplied the loader. */
  readonly owner: Waiter
  readonly replay: SharedResult
  /** True if the load's write has found a newer value. Callers read that value, unless they have given up on the cluster. */
  readonly isSuperseded: boolean
}

/** A key that callers wait for. */
export interface WaitedKey {
  readonly name: string
  readonly callers: Set<Waiter>
  /** The longest `timeout` of any caller so far, in ms. */
  maxMs: number
  /** The running loads. There are several if the key was deleted or a lease expired during a load, or if a caller could not wait. */
  readonly loads: Set<RunningLoad>
  seenLoad: SeenLoad | null
  /** How long the latest loader took, in ms. Infinity until one has ended. */
  loaderMs: number
  /** The result of this client's latest load that has ended. */
  ended: LoadResult | null
  /** The value from the latest load, while it is being written. */
  unwritten: LoadResult | null
  /** The promise resolvers of the callers that pause. */
  paused: (() => void)[]
  /** Fires when the paused callers should read again; null if none wants to. */
  timer: Timer | null
}

/** The keys that the callers of a client wait for. */
export interface WaitedKeys {
  readonly runtime: Pick<ClientRuntime, 'clock' | 'timers' | 'random'>
  find(name: string): WaitedKey | undefined
  /** Drops a key whose last caller has left. */
  forget(waited: WaitedKey): void
}

/** One caller that waits for a key. */
export class Waiter {
  /** The client's number of loads at the start of the call. The call may use the result of a load only if that has a higher number. */
  readonly knownLoads: number
  /** The tags on which the result of the caller's own loader depends; null until that loader has ended. */
  dependencies: LoadDependencies | null = null
  readonly #keys: WaitedKeys
  readonly #waited: WaitedKey
  /** Limits the caller's latest pause. */
  #timer: Timer | null = null

  constructor(keys: WaitedKeys, waited: WaitedKey, knownLoads: number) {
    this.#keys = keys
    this.#waited = waited
    this.knownLoads = knownLoads
  }

  get name(): string {
    return this.#waited.name
  }

  get loads(): Set<RunningLoad> {
    return this.#waited.loads
  }

  get localLoads(): LocalLoads {
    const { loads, loaderMs, ended, unwritten } = this.#waited
    const lesser = this.#mayUse(unwritten) ? 'unwritten' : this.#mayUse(ended) ? 'superseded' : 'none'
    const result = this.sharedResult(false) === null ? lesser : 'ready'
    return { running: [...loads].map(({ state }) => state), knownLoads: this.knownLoads, result, loaderMs }
  }

  /** The longest `timeout` among this key's callers, in ms. */
  get maxMs(): number {
    return this.#waited.maxMs
  }

  /** Whether a caller besides this one waits for the key. The caller itself may have left. */
  get hasOthers(): boolean {
    const { callers } = this.#waited
    return callers.size > (callers.has(this) ? 1 : 0)
  }

  /** Whether this client last saw a lease of the key, even an expired one. */
  get seesLease(): boolean {
    return this.#waited.seenLoad !== null
  }

  /** Resolves when one of this client's loads ends, or after `maxMs`, which may be Infinity. */
  nextEnd(maxMs: number): Promise<void> {
    return new Promise((resolve) => {
      this.#waited.paused.push(resolve)
      if (maxMs === Infinity) return
      this.#timer?.cancel()
      this.#timer = this.#keys.runtime.timers.after(maxMs, resolve)
    })
  }

  /** Like `nextEnd`, but also resolves when the callers should read again. `waitedMs` is how long the current load has taken. */
  nextPoll(waitedMs: number, maxMs: number): Promise<void> {
    const { timers, random } = this.#keys.runtime
    // The pause is random, so that waiting clients do not all read at the same moments. A client's callers read in one batch.
    const longestMs = Math.min(Math.max(waitedMs, FILL_PAUSE_MS_MIN), FILL_PAUSE_MS_MAX)
    this.#waited.timer ??= timers.after((longestMs * (1 + 2 * random.next())) / 3, () => this.wakeAll())
    return this.nextEnd(maxMs)
  }

  /** Wakes the callers of the key, including those that came after this one had left. */
  wakeAll(): void {
    const waited = this.#keys.find(this.#waited.name)
    if (waited === undefined) return
    waited.timer?.cancel()
    waited.timer = null
    for (const resolve of waited.paused.splice(0)) resolve()
  }

  /** Notes the expiry time of the key's lease, or null for none. Returns for how long this client has seen its load run, in ms. */
  sawLease(until: number | null): number | null {
    const waited = this.#waited
    const now = this.#keys.runtime.clock.monotonicMs()
    waited.seenLoad = until === null ? null : afterLease(waited.seenLoad, until, now)
    return waited.seenLoad && now - waited.seenLoad.since
  }

  /** Notes the end of a load of this client, so that it is not remembered as running. */
  leaseEnded(until: number): void {
    const { seenLoad } = this.#waited
    if (seenLoad !== null && shortIdOf(seenLoad.until) === shortIdOf(until)) this.#waited.seenLoad = null
  }

  loaderTook(ms: number): void {
    this.#waited.loaderMs = ms
  }

  /** Records the result of a load, unless a later load has ended first: more callers may use that one. */
  ended(load: number, replay: SharedResult, isSuperseded: boolean = false): void {
    if (load > (this.#waited.ended?.load ?? 0))
      this.#waited.ended = { load, owner: this, replay, isSuperseded }
  }

  /** Exposes a loaded value while it is being written, so that a caller that times out during the write still gets it. */
  async writing<T>(load: number, replay: SharedResult, write: Promise<T>): Promise<T> {
    const waited = this.#waited
    const unwritten = { load, owner: this, replay, isSuperseded: false }
    waited.unwritten = unwritten
    try {
      return await write
    } finally {
      if (waited.unwritten === unwritten) waited.unwritten = null
    }
  }

  /** Returns the result of a load that this caller may share, or null. An unwritten or superseded value is only a last resort. */
  sharedResult(isLastResort: boolean): LoadResult | null {
    const { ended, unwritten } = this.#waited
    if (isLastResort && this.#mayUse(unwritten)) return unwritten
    return this.#mayUse(ended) && (isLastResort || ended?.isSuperseded === false) ? ended : null
  }

  /** The result of a load that began before the call may be outdated, because the source may have changed in between. */
  #mayUse(result: LoadResult | null): boolean {
    return result !== null && result.load > this.knownLoads
  }

  /** Stops waiting, and aborts the loads that no caller needs any more. `reason` is the caller's error, or undefined if it got its value. */
  leave(reason: unknown): void {
    const waited = this.#waited
    const { callers, loads } = waited
    this.#timer?.cancel()
    assert(callers.delete(this), 'a caller has left twice')
    // A load that may store its value serves later callers too.
    for (const load of loads)
      if (callers.size === 0 || (load.state.name === 'unstored' && !isSharedByAny(load, callers)))
        load.abort(reason ?? abandonedError())
    if (callers.size === 0) this.#keys.forget(waited)
  }
}

function isSharedByAny({ state }: RunningLoad, callers: ReadonlySet<Waiter>): boolean {
  for (const { knownLoads } of callers) if (startedAfter(state, knownLoads)) return true
  return false
}

const abandonedError = (): QuorateError =>
  new QuorateError('ABORTED', 'not-done', 'no caller is waiting for the value any more')
