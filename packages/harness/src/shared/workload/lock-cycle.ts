// One cycle of a client in the `locks` workload: acquire a lock, write while holding it, and release it.
import { QuorateError } from '@quorate/protocol'
import type { ClientHost } from '../lab/client-host.ts'
import { cacheOf } from './cache-of.ts'
import type { LockRequest, Grant, Hold, LockHistory } from './lock-history.ts'
import type { LockPlan } from './lock-plan.ts'
import type { Worker } from './worker.ts'

const WRITE_EVERY_MS = 150
/** Short, so that a holder whose write hangs still reaches the next check of its abort signal. */
const WRITE_TIMEOUT_MS = 1_000
/** A client that calls `lead` is elected twice, unless the workload ends first. */
const TERMS = 2

/** Returns the key that the holders of a lock write, in the lock's slot. */
export const guardedKey = (lock: string): string => `${lock}-guarded`

/** Resolves with undefined if the cluster did not answer, or refused. */
export const unlessFailed = <Result>(call: Promise<Result>): Promise<Result | undefined> =>
  call.catch((error: unknown) => {
    if (error instanceof QuorateError) return undefined
    throw error
  })

export class LockCycle {
  readonly plan: LockPlan
  readonly request: LockRequest
  readonly #worker: Worker
  readonly #history: LockHistory
  readonly #call = new AbortController()
  #requestedMs: number
  #termsLeft = TERMS
  #releasesEarly = false

  constructor(worker: Worker, host: ClientHost, plan: LockPlan, history: LockHistory) {
    this.plan = plan
    this.request = { lock: plan.lock, client: worker.name, host, hasRun: host.watchPauses() }
    this.#worker = worker
    this.#history = history
    this.#requestedMs = worker.clock.nowMs()
  }

  async run(): Promise<void> {
    const { abortAfterMs } = this.plan
    const { signal } = this.#call
    if (abortAfterMs !== undefined) void this.#worker.clock.sleep(abortAfterMs).then(() => this.abort())
    try {
      await unlessFailed(this.#acquire(signal))
    } catch (error) {
      if (!signal.aborted || error !== signal.reason) throw error
    }
  }

  /** Makes the client release the lock as soon as it acquires it. The client stays in the wait queue until then. */
  releaseEarly(): void {
    this.#releasesEarly = true
  }

  abort(): void {
    this.#call.abort(new Error('the client aborted the call'))
  }

  async #acquire(signal: AbortSignal): Promise<void> {
    const { lock, form, ttl, timeout } = this.plan
    const cache = cacheOf(this.#worker.client)
    if (form === 'lead') return cache.lead(lock, (grant) => this.#lead(grant), { ttl, signal })
    const options = { ttl, signal, ...(timeout !== undefined && { timeout }) }
    if (form === 'callback') return cache.lock(lock, options, (grant) => this.#hold(grant))
    const held = await cache.lock(lock, options)
    await this.#hold(held)
    await held.release()
  }

  async #lead(grant: Grant): Promise<void> {
    await this.#hold(grant)
    this.#termsLeft -= 1
    if (this.#termsLeft === 0 || this.#releasesEarly) this.abort()
  }

  async #hold(grant: Grant): Promise<void> {
    const { holdMs, isCareful, crashAfterMs } = this.plan
    const { clock, crashAfter } = this.#worker
    const history = this.#history
    const hold = history.begin(this.request, grant)
    this.#record(hold)
    if (crashAfterMs !== undefined) crashAfter(crashAfterMs)
    let isLost = history.isAborted(hold)
    for (let leftMs = holdMs; leftMs > 0 && !isLost && !this.#releasesEarly; leftMs -= WRITE_EVERY_MS) {
      // The client may be paused during this sleep, between checking its signal and writing.
      await clock.sleep(Math.min(leftMs, WRITE_EVERY_MS))
      await this.#write(hold)
      isLost = isCareful && history.isAborted(hold)
    }
    history.isAborted(hold)
    history.leave(hold)
    this.#requestedMs = clock.nowMs()
  }

  async #write(hold: Hold): Promise<void> {
    const { lock, token } = hold
    const history = this.#history
    history.writeExternal(hold)
    const since = history.events.length
    const written = cacheOf(this.#worker.client).transact(
      [
        { op: 'check', key: lock, ifVersion: token },
        { op: 'set', key: guardedKey(lock), value: token },
      ],
      { timeout: WRITE_TIMEOUT_MS },
    )
    const answer = await unlessFailed(written)
    if (answer !== undefined) history.transacted(hold, answer, since)
  }

  /** Records a grant as a conditional set of the lock's key, so that it appears in the run's totals, trace and report page. */
  #record({ lock, name, token }: Hold): void {
    const { name: process, clock, record } = this.#worker
    const call = {
      process,
      f: 'cas',
      key: lock,
      argument: name,
      expectedVersion: 0,
      callMs: this.#requestedMs,
    } as const
    const seen = { value: name, version: token }
    record({
      ...call,
      type: 'ok',
      applied: true,
      seen,
      position: null,
      shard: null,
      error: null,
      returnMs: clock.nowMs(),
    })
  }
}
