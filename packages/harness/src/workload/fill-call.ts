/**
 * Records one `getOrSet` call as the individual operations that the client's observer reports. Their expected versions follow from the
 * contract, not from what the client sent: a lease replaces the entry that was read, or is stored beside a stale value, and the loaded
 * value replaces exactly that entry.
 */
import type { Cache, OperationEvent } from '@quorate/client'
import { QuorateError, type Result } from '@quorate/protocol'
import type { FillPlan, LoaderPlan } from './fill-plan.ts'
import { noEntry, type Operation, type Seen } from './history.ts'
import { sourceOf } from './quorate-client.ts'
import { ownMs, type WorkerClock } from './worker.ts'

/** The value that a history shows for a key that is being loaded. */
export const LEASE = 'lease'

export interface FillOperation extends Operation {
  /** For a lease: log time until which nobody else may load, ms. */
  readonly leaseUntil?: number
}

export interface FillCallOptions {
  readonly process: string
  /** The client reads by lease, through a near cache. */
  readonly isNear?: boolean
  readonly clock: WorkerClock
  readonly record: (operation: FillOperation) => void
  readonly violate: (message: string) => void
  /**
   * What callers of the same client have loaded, and when each load began, ms. A value that could not be kept goes to all callers who were
   * there before its load began.
   */
  readonly loaded: Map<unknown, number>
}

/** A write that may be in flight, and what it needs to find. */
type Intent = Pick<FillOperation, 'key' | 'argument' | 'expectedVersion' | 'ttl' | 'leaseUntil'> & {
  readonly f: 'set' | 'cas' | 'del'
}

/** A load may go on for another caller of the client, whose deadline is 3 s at most. The release of its lease has one of its own, 5 s. */
const RELEASE_MS_MAX = 9_000
/** The time for the release passes in steps, so that a program which stands still uses up only one of them. */
const RELEASE_STEP_MS = 250

/** Returns the key at which a client keeps the lease of a value that is still served. */
const leaseKeyOf = (key: string): string => `\0fill:${key}`

export class FillCall {
  readonly #plan: FillPlan
  readonly #options: FillCallOptions
  /** All values that were answered or loaded. What a caller gets has to be among them. */
  readonly #shown = new Set<unknown>([undefined])
  #intents: readonly Intent[]
  /** When the operation in flight began at the earliest: by the right time, and by the client's clock. */
  #sinceMs: number
  #sinceOwnMs: number
  #loads = 0
  /** The version of the value that is in its stale part. */
  #stale = 0
  #lease: Pick<Intent, 'key' | 'expectedVersion'> | null = null
  /** When the read began from which the lease counts, by the client's clock. */
  #readStartedMs = 0
  /** The call has loaded and ended its lease. From here on it reads only to see whether somebody has touched its value. */
  #isOver = false
  #leaseEnded: () => void = () => {}

  constructor(plan: FillPlan, options: FillCallOptions) {
    this.#plan = plan
    this.#options = options
    this.#sinceMs = options.clock.nowMs()
    this.#sinceOwnMs = ownMs(options.clock)
    this.#intents = intentsOf(plan)
  }

  /** Runs the call; never rejects. Also waits until a lease that the call took has ended; loading behind a stale value may go on. */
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

  /** Returns whether the lease had expired when the call received it, and the call's next read failed. Such a lease simply expires. */
  #wasLate(): boolean {
    const plan = this.#plan
    if (plan.f !== 'fill' || this.#lease?.key !== plan.key || this.#loads > 0) return false
    return ownMs(this.#options.clock) - this.#readStartedMs >= plan.lease
  }

  /** Records what is in flight as unknown: it may still happen, and nobody will hear of it. */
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
    if (typeof seen?.value === 'number') this.#shown.add(seen.value)
    if (op === 'get') {
      const expiresAt = result?.type === 'entry' ? result.expiresAt : 0
      const how = this.#options.isNear === true ? ({ how: 'lease' } as const) : {}
      const fields = { ...common, ...how, ...(type === 'ok' ? sourceOf(attempts) : {}) }
      this.#record({ ...read, key }, expiresAt === 0 ? fields : { ...fields, expiresAt })
      if (seen !== null && position !== null) this.#onRead(seen, expiresAt, position.t)
    } else {
      const intent = this.#intents.find((one) => one.key === key && (one.f === 'del') === (op === 'del'))
      if (intent === undefined) return this.#violate(`sent an unexpected ${op} for ${key}`)
      const applied = result?.type === 'written' || (result?.type === 'deleted' && result.existed)
      this.#record(intent, { ...common, applied })
      this.#onWrite(intent, result)
    }
    this.#sinceMs = this.#options.clock.nowMs()
    this.#sinceOwnMs = ownMs(this.#options.clock)
  }

  #onRead({ value, version }: Seen, expiresAt: number, t: number): void {
    const plan = this.#plan
    if (plan.f !== 'fill' || this.#isOver) return
    const { key, lease, staleWhileRevalidate: staleMs } = plan
    if (this.#lease !== null) {
      // A second read, under a lease beside the key, changes nothing of what is to be replaced.
      if (this.#lease.key !== key) return
      // The call may read again only if its lease was over when it got it.
      if (ownMs(this.#options.clock) - this.#readStartedMs < lease)
        this.#violate(`did not use its lease on ${key}`)
      this.#lease = null
    }
    this.#readStartedMs = this.#sinceOwnMs
    const hold = { f: 'cas', argument: LEASE, ttl: lease, leaseUntil: t + lease } as const
    if (typeof value !== 'number') this.#intents = [{ ...hold, key, expectedVersion: version ?? 0 }]
    else if (staleMs === 0 || expiresAt === 0 || t < expiresAt - staleMs) this.#intents = []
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
      // During a background revalidation, a loader that returns nothing deletes the stale value.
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

/** Returns the entry that an answer shows, with version null if there was none. Returns null if the answer shows nothing. */
function foundIn(result: Result): Seen | null {
  if (result.type === 'absent') return noEntry
  if (result.type === 'deleted') return result.existed ? null : noEntry
  if (result.type !== 'entry' && result.type !== 'lost') return null
  const { value, version } = result
  if (value === null) return noEntry
  return { value: value.type === 'integer' ? value.integer : LEASE, version }
}
