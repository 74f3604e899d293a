/**
 * One `getOrSet` call of the fill workload. Its result does not reveal its steps, so the history records the individual operations that the
 * client reports to its observer.
 *
 * Each operation's precondition comes from the contract of `getOrSet`, not from the client's request:
 * - A fill lease replaces the entry that was read. While a stale value is served, the lease is stored under a separate key instead.
 * - The loaded value replaces exactly that lease or that stale value.
 */
import type { Cache, OperationEvent } from '@quorate/client'
import { endOfTtl, QuorateError, type Result, windowOf } from '@quorate/protocol'
import type { FillPlan, LoaderPlan } from './fill-plan.ts'
import { noEntry, type Operation, type Seen } from '../history/history.ts'
import { sourceOf } from '../store/quorate-client.ts'
import { ownMs, type WorkerClock } from './worker.ts'
import { LEASE, type FillOperation } from '../check/fills.ts'

export interface FillCallOptions {
  readonly process: string
  /** True if the client makes lease reads through a near cache. */
  readonly isNear?: boolean
  readonly clock: WorkerClock
  readonly record: (operation: FillOperation) => void
  readonly violate: (message: string) => void
  /**
   * The values loaded by callers of the same client, each with the start time of its load in ms. A value that could not be stored is still
   * returned to every caller whose call began before the load.
   */
  readonly loaded: Map<unknown, number>
}

/** A write that may be in flight, with its precondition. */
type Intent = Pick<FillOperation, 'key' | 'argument' | 'expectedVersion' | 'ttl' | 'leaseUntil'> & {
  readonly f: 'set' | 'cas' | 'del'
}

/**
 * How long to wait for a fill lease to be released. A load may continue for another caller of the same client, whose timeout is at most 3
 * s, and the release has its own timeout of 5 s.
 */
const RELEASE_MS_MAX = 9_000
/** The wait for the release is split into steps, so that a pause of the client uses up only one step. */
const RELEASE_STEP_MS = 250

/** Returns the key that holds the fill lease while a stale value is still being served. */
const leaseKeyOf = (key: string): string => `\0fill:${key}`

export class FillCall {
  readonly #plan: FillPlan
  readonly #options: FillCallOptions
  /** All values returned by the loader, or by a read while the call may use them. The call's result must be one of them. */
  readonly #shown = new Set<unknown>([undefined])
  #intents: readonly Intent[]
  /**
   * The earliest possible start of the operation in flight, on the history's clock. `#sinceOwnMs` is the same moment on the client's clock,
   * which may be skewed.
   */
  #sinceMs: number
  #sinceOwnMs: number
  #loads = 0
  /** The version of the stale value that is being revalidated. */
  #stale = 0
  #lease: Pick<Intent, 'key' | 'expectedVersion'> | null = null
  /** The start of the read from which the fill lease is measured, on the client's clock. */
  #readStartedMs = 0
  /** True once the call has loaded and ended its lease. Later reads only check whether another client has touched the value. */
  #isOver = false
  #leaseEnded: () => void = () => {}

  constructor(plan: FillPlan, options: FillCallOptions) {
    this.#plan = plan
    this.#options = options
    this.#sinceMs = options.clock.nowMs()
    this.#sinceOwnMs = ownMs(options.clock)
    this.#intents = intentsOf(plan)
  }

  /**
   * Runs the call and never rejects. Also waits for the end of any fill lease that the call acquired. Background revalidation of a stale
   * value may continue afterwards.
   */
  async run(cache: Cache): Promise<void> {
    const { key } = this.#plan
    const calledMs = this.#options.clock.nowMs()
    try {
      const value = await this.#call(cache)
      const isShared = (this.#options.loaded.get(value) ?? -Infinity) >= calledMs
      if (!this.#shown.has(value) && !isShared)
        this.#violate(`got ${String(value)} for ${key}, which no read or loader returned`)
    } catch (error) {
      if (!(error instanceof QuorateError || error instanceof LoaderError)) throw error
    }
    if (this.#lease === null || this.#wasLate()) return
    const ended = new Promise<true>((resolve) => {
      this.#leaseEnded = () => resolve(true)
    })
    for (let waitedMs = 0; waitedMs < RELEASE_MS_MAX; waitedMs += RELEASE_STEP_MS)
      if ((await Promise.race([ended, this.#options.clock.sleep(RELEASE_STEP_MS)])) === true) return
    this.#violate(`stopped loading ${key} but did not release its lease`)
  }

  /**
   * Returns true if the fill lease had already expired on arrival, and the call's subsequent reread of the key did not succeed. The call
   * then never loaded, and has no lease to release.
   */
  #wasLate(): boolean {
    const plan = this.#plan
    if (plan.f !== 'fill' || this.#lease?.key !== plan.key || this.#loads > 0) return false
    return ownMs(this.#options.clock) - this.#readStartedMs >= plan.lease
  }

  /** Records the writes in flight as unknown, because they may still take effect and no response will arrive. */
  recordInFlightAsUnknown(): void {
    for (const intent of this.#intents) this.#record(intent, { type: 'info', error: 'CLIENT_CRASHED' })
  }

  async #call(cache: Cache): Promise<unknown> {
    const plan = this.#plan
    const { key } = plan
    const observer = (event: OperationEvent): void => this.#onEvent(event)
    switch (plan.f) {
      case 'get':
        return cache.get(key, { observer })
      case 'del':
        await cache.del(key, { observer })
        return undefined
      case 'set':
        await cache.set(key, plan.value, { observer, ttl: plan.ttl })
        return undefined
      case 'fill':
        return cache.getOrSet(key, () => this.#load(plan.value, plan.loader), {
          ...plan,
          observer,
          whenAway: 'fail',
        })
    }
  }

  async #load(value: number, { ends, afterMs }: LoaderPlan): Promise<number | undefined> {
    this.#loads += 1
    if (this.#lease === null || this.#loads > 1) this.#violate(`loads ${this.#plan.key} without a lease`)
    if (ends === 'never') return new Promise(() => {})
    this.#options.loaded.set(value, this.#options.clock.nowMs())
    await this.#options.clock.sleep(afterMs)
    if (ends === 'error') throw new LoaderError('the loader failed')
    if (ends === 'nothing') return undefined
    this.#shown.add(value)
    return value
  }

  #onEvent({
    op,
    key: bytes,
    outcome,
    code,
    position,
    group: shard,
    result,
    attempts,
  }: OperationEvent): void {
    const key = new TextDecoder().decode(bytes)
    const type = outcome === 'ok' ? 'ok' : outcome === 'unknown' ? 'info' : 'fail'
    const seen = result === null ? null : foundIn(result)
    const common = { type, error: code, position, shard, seen } as const
    const usedUntil = result === null ? 0 : this.#usedUntil(result)
    if (typeof seen?.value === 'number' && (position?.t ?? 0) < usedUntil) this.#shown.add(seen.value)
    if (op === 'get') {
      const expiresAt = result?.type === 'entry' ? result.expiresAt : 0
      const how = this.#options.isNear === true ? ({ how: 'lease' } as const) : {}
      const fields = { ...common, ...how, ...(type === 'ok' ? sourceOf(attempts) : {}) }
      this.#record({ ...read, key }, expiresAt === 0 ? fields : { ...fields, expiresAt })
      if (seen !== null && position !== null) this.#onRead(seen, usedUntil, position.t)
    } else {
      const intent = this.#intents.find((one) => one.key === key && (one.f === 'del') === (op === 'del'))
      if (intent === undefined) return this.#violate(`sent an unexpected ${op} for ${key}`)
      const applied = result?.type === 'written' || (result?.type === 'deleted' && result.existed)
      const isKept = this.#plan.f === 'del' && type !== 'ok'
      this.#record(intent, { ...common, applied, ...(isKept && { keptMs: this.#options.clock.nowMs() }) })
      this.#onWrite(intent, result)
    }
    this.#sinceMs = this.#options.clock.nowMs()
    this.#sinceOwnMs = ownMs(this.#options.clock)
  }

  /** Returns the log time until which the call may return the value in a result. Only a `fill` may do so after the value's time to live. */
  #usedUntil(result: Result): number {
    const expiresAt = result.type === 'entry' ? result.expiresAt : 0
    const window =
      (result.type === 'entry' || result.type === 'lost') && result.value && windowOf(result.value)
    if (!window) return expiresAt === 0 ? Infinity : expiresAt
    return endOfTtl(window, expiresAt) + (this.#plan.f === 'fill' ? this.#plan.staleWhileRevalidate : 0)
  }

  #onRead({ value, version }: Seen, usedUntil: number, t: number): void {
    const plan = this.#plan
    if (plan.f !== 'fill' || this.#isOver) return
    const { key, lease, staleWhileRevalidate: staleMs } = plan
    if (this.#lease !== null) {
      // If the lease is under a separate key, a second read does not change which version is to be replaced.
      if (this.#lease.key !== key) return
      // The call may read again only if its lease had already expired on arrival.
      if (ownMs(this.#options.clock) - this.#readStartedMs < lease)
        this.#violate(`did not use its lease on ${key}`)
      this.#lease = null
    }
    this.#readStartedMs = this.#sinceOwnMs
    const hold = { f: 'cas', argument: LEASE, ttl: lease, leaseUntil: t + lease } as const
    if (typeof value !== 'number' || t >= usedUntil)
      this.#intents = [{ ...hold, key, expectedVersion: version ?? 0 }]
    else if (t < usedUntil - staleMs) this.#intents = []
    else {
      this.#intents = [{ ...hold, key: leaseKeyOf(key), expectedVersion: 0 }]
      this.#stale = version ?? 0
    }
  }

  #onWrite(intent: Intent, result: Result | null): void {
    const plan = this.#plan
    const { key, argument, f } = intent
    this.#intents = this.#intents.filter((one) => one !== intent)
    if (plan.f !== 'fill') return
    if (argument === LEASE) {
      if (result?.type !== 'written') return
      const { value, ttl, staleWhileRevalidate } = plan
      this.#lease = { key, expectedVersion: result.version }
      const fence = key === plan.key ? result.version : this.#stale
      const keep = { f: 'cas', key: plan.key, argument: value, expectedVersion: fence } as const
      const release = { f: 'del', argument: null, ...this.#lease } as const
      // If the loader finds nothing while revalidating a stale value, the client deletes that value.
      const drop = { f: 'del', key: plan.key, argument: null, expectedVersion: fence } as const
      this.#intents = [
        ttl === undefined ? keep : { ...keep, ttl: ttl + staleWhileRevalidate },
        release,
        ...(key !== plan.key && plan.loader.ends === 'nothing' ? [drop] : []),
      ]
    } else if (this.#lease?.key === key && (f === 'del' || result !== null)) {
      this.#lease = null
      this.#isOver = true
      this.#intents = []
      this.#leaseEnded()
    }
  }

  #violate(message: string): void {
    this.#options.violate(`${this.#options.process} ${message}`)
  }

  #record(
    intent: Intent | (typeof read & { readonly key: string }),
    fields: Partial<FillOperation> & Pick<Operation, 'type' | 'error'>,
  ): void {
    const { process, clock, record } = this.#options
    record({
      process,
      ...intent,
      applied: false,
      seen: null,
      position: null,
      shard: null,
      callMs: this.#sinceMs,
      returnMs: fields.type === 'info' ? null : clock.nowMs(),
      ...fields,
    })
  }
}

class LoaderError extends Error {}

const read = { f: 'get', argument: null, expectedVersion: null } as const

function intentsOf(plan: FillPlan): Intent[] {
  const { f, key } = plan
  if (f === 'del') return [{ f, key, argument: null, expectedVersion: null }]
  if (f !== 'set') return []
  const { value, ttl } = plan
  return [{ f, key, argument: value, expectedVersion: null, ...(ttl === undefined ? {} : { ttl }) }]
}

/**
 * Returns the entry that a result reveals, with a null version if the key was absent. Returns null if the result reveals nothing about the
 * key.
 */
function foundIn(result: Result): Seen | null {
  if (result.type === 'absent') return noEntry
  if (result.type === 'deleted') return result.existed ? null : noEntry
  if (result.type !== 'entry' && result.type !== 'lost') return null
  if (result.value === null) return noEntry
  const value = windowOf(result.value)?.value ?? result.value
  return { value: value.type === 'integer' ? value.integer : LEASE, version: result.version }
}
