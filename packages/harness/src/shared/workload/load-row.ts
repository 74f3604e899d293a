// One row of the database in the `loads` workload. It runs the calls that read or change the row, and records them.
import type { Keyspace, LoadContext, OperationEvent } from '@quorate/client'
import { isPlaceholder, PLACEHOLDER_MARK, QuorateError } from '@quorate/protocol'
import type { CallOutcome, KeyHistory, LoadCall, LoaderRun, Probe } from '../check/load-history.ts'
import { cacheOf } from './cache-of.ts'
import { loadersOf, QUICK_LOADER_MS_MAX, type RowPlan, TIMEOUT_MS } from './load-plan.ts'
import type { Worker } from './worker.ts'

/** All entries share one slot and all tag state another, so that two probes measure every shard that a call needs. */
export const ENTRY_PREFIX = '{loads}'
export const SCOPE_PREFIX = '{load-tags}'

const TAG = 'row:1'
const STALE_IF_ERROR_MS = 60_000
const AWAY_AFTER_MS = 250
const AWAY_AFTER_PROBABILITY = 0.2
/** The probability that a client crashes during a load with a lease. */
const CRASH_PROBABILITY = 0.03
/** Quick waits count as the loader's own time (docs/internals/loads.md, "Nested calls"). A nested call waits for up to four requests. */
const QUICK_WAITS_MS = (4 * TIMEOUT_MS) / 200

class LoaderError extends Error {
  readonly load: LoaderRun

  constructor(load: LoaderRun) {
    super('the loader failed')
    this.load = load
  }
}

/** The calls that a loader makes before its own query. Their rows must be of the kind `quick`. */
export interface Nesting {
  readonly isParallel: boolean
  readonly reads: readonly { readonly row: LoadRow; readonly nesting?: Nesting | undefined }[]
}

/** Returns the longest time of the nested calls that counts as their outer loader's own. */
function nestedMs(nesting: Nesting | undefined): number {
  if (nesting === undefined) return 0
  const times = nesting.reads.map((read) => QUICK_LOADER_MS_MAX + QUICK_WAITS_MS + nestedMs(read.nesting))
  return nesting.isParallel ? Math.max(...times) : times.reduce((sum, ms) => sum + ms, 0)
}

async function readNested(worker: Worker, { isParallel, reads }: Nesting, outer: LoadCall): Promise<void> {
  if (isParallel) await Promise.all(reads.map(({ row, nesting }) => row.read(worker, nesting, outer)))
  else for (const { row, nesting } of reads) await row.read(worker, nesting, outer)
}

export class LoadRow {
  readonly history: KeyHistory
  readonly plan: RowPlan
  readonly #probes: Probe[]
  #revision = 0

  /** The row adds its refused requests to `probes`. */
  constructor(number: number, plan: RowPlan, probes: Probe[]) {
    const { kind, tagging, ttlMs, hasStaleIfError } = plan
    const key = tagging === 'none' ? `${kind}-${number}` : `${kind}-${tagging}-tag-${number}`
    this.plan = plan
    this.#probes = probes
    this.history = { key, ttlMs, hasStaleIfError, calls: [], loads: [], changes: [], leaseReads: [] }
  }

  /** Changes the row, and then deletes its entry or invalidates its tag. */
  async change(worker: Worker): Promise<void> {
    const { clock, random } = worker
    this.#revision += 1
    const change = { revision: this.#revision, fromMs: clock.nowMs(), toMs: Infinity }
    this.history.changes.push(change)
    const [entries, options] = [this.#entriesOf(worker), { timeout: TIMEOUT_MS }]
    try {
      if (this.plan.tagging !== 'none' && random.chance(0.7)) await entries.invalidate(TAG, options)
      else await entries.del(this.history.key, options)
      change.toMs = clock.nowMs()
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error
    }
  }

  async read(worker: Worker, nesting?: Nesting, outer?: LoadCall): Promise<void> {
    const { name: client, clock, random } = worker
    const { ends, afterMs } = loadersOf[this.plan.kind](random, this.history.loads.length)
    const call: LoadCall = {
      client,
      outer,
      loader: { ends, afterMs: Math.max(afterMs, nestedMs(nesting)) },
      awayAfterMs: random.chance(AWAY_AFTER_PROBABILITY) ? AWAY_AFTER_MS : undefined,
      // A value that such a call stores has no window, so its loader must fail.
      refusesStale: this.plan.hasStaleIfError && ends === 'error' && random.chance(0.25),
      fromMs: clock.nowMs(),
      toMs: Infinity,
    }
    this.history.calls.push(call)
    const outcome = await this.#getOrSet(worker, call, nesting)
    if (worker.host?.isKilled === true) return
    call.outcome = outcome
    call.toMs = clock.nowMs()
  }

  /** Ends the calls and loads of a client that has crashed. */
  abandon(client: string, atMs: number): void {
    const { calls, loads } = this.history
    for (const call of calls) if (call.client === client) call.toMs = Math.min(call.toMs, atMs)
    for (const load of loads) if (load.call.client === client) load.toMs = Math.min(load.toMs, atMs)
  }

  async #getOrSet(worker: Worker, call: LoadCall, nesting: Nesting | undefined): Promise<CallOutcome> {
    const { key, ttlMs, hasStaleIfError, loads } = this.history
    const { tagging } = this.plan
    let hasLease = false
    const observer = (event: OperationEvent): void => {
      // A call writes nothing but its lease before its loader starts.
      hasLease ||= event.result?.type === 'written'
      this.#noteLease(worker, call, event)
      // A node with a full disk refuses a lease, but still answers the probes, which only read and delete.
      if (event.code === 'DISK_FULL')
        this.#probes.push({ fromMs: worker.clock.nowMs(), toMs: worker.clock.nowMs(), hasFailed: true })
    }
    // The client looks for the word `tag` in a loader's source, so the loader of the other rows must not contain it.
    const plain = ({ signal }: LoadContext): Promise<number | undefined> =>
      this.#load(worker, call, { hasLease, signal, nesting })
    const adding = async (context: LoadContext): Promise<number | undefined> => {
      const value = await plain(context)
      context.tag(TAG)
      return value
    }
    const options = {
      timeout: TIMEOUT_MS,
      ttl: ttlMs,
      tags: tagging === 'declared' ? [TAG] : undefined,
      staleIfError: hasStaleIfError && !call.refusesStale ? STALE_IF_ERROR_MS : undefined,
      awayAfter: call.awayAfterMs,
      observer,
    }
    try {
      const value = await this.#entriesOf(worker).getOrSet(key, tagging === 'added' ? adding : plain, options)
      if (value === undefined) return { type: 'nothing' }
      const load = loads[value]
      if (load === undefined) throw new Error(`${key} has a value that was never loaded: ${value}`)
      return { type: 'value', load }
    } catch (error) {
      if (error instanceof LoaderError) return { type: 'error', load: error.load }
      if (error instanceof QuorateError) return { type: 'rejected', code: error.code }
      throw error
    }
  }

  /** Runs the call's loader. Its value is the index of the load in the history. */
  async #load(
    worker: Worker,
    call: LoadCall,
    { hasLease, signal, nesting }: { hasLease: boolean; signal: AbortSignal; nesting: Nesting | undefined },
  ): Promise<number | undefined> {
    const { clock, random } = worker
    const { ends, afterMs } = call.loader
    const load = { call, hasLease, revision: this.#revision, fromMs: clock.nowMs(), toMs: Infinity }
    const index = this.history.loads.push(load) - 1
    const end = (): void => void (load.toMs = Math.min(load.toMs, clock.nowMs()))
    signal.addEventListener('abort', end)
    if (hasLease && random.chance(CRASH_PROBABILITY))
      worker.crashAfter(random.between(0, Math.min(afterMs, TIMEOUT_MS)))
    if (nesting !== undefined) await readNested(worker, nesting, call)
    await (afterMs === Infinity ? new Promise(() => {}) : clock.sleep(afterMs - nestedMs(nesting)))
    end()
    if (ends === 'error') throw new LoaderError(load)
    return ends === 'value' ? index : undefined
  }

  #noteLease({ clock }: Worker, call: LoadCall, { result, position }: OperationEvent): void {
    const value = result !== null && 'value' in result ? result.value : null
    if (
      position === null ||
      typeof value !== 'object' ||
      value?.type !== 'bytes' ||
      !isPlaceholder(value.bytes)
    )
      return
    const leaseUntil = Buffer.from(value.bytes).readDoubleBE(PLACEHOLDER_MARK.byteLength)
    const remainingMs = leaseUntil - position.t
    // A renewal changes the whole milliseconds of the expiry time, and keeps its random fraction.
    const lease = leaseUntil % 1
    if (remainingMs > 0) this.history.leaseReads.push({ call, lease, remainingMs, atMs: clock.nowMs() })
  }

  /** Each row has its own tag scope, because an invalidation may end other entries of its scope whose tag state is missing. */
  #entriesOf({ client }: Worker): Keyspace<number | undefined> {
    return cacheOf(client).keyspace(ENTRY_PREFIX, { tagScope: SCOPE_PREFIX + this.history.key })
  }
}
