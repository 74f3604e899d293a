// Clients change rows and remove their entries with `del`, `delMany` and `invalidate`, often while they are cut off. Other clients load
// the rows meanwhile, and write counters, sessions, claims and plain values under the same keys. `../check/removals.ts` judges them.
//
// A row retires after a few changes, so that no later removal hides one that was lost. After the faults, a new client reads every row,
// while the others stay open and read nothing.
import type { Cache, OperationEvent } from '@quorate/client'
import { AS_KEPT, QuorateError } from '@quorate/protocol'
import { COUNTED, type FirstAttempt, RemovalChecker, UNLOADED_TEXT } from '../check/removals.ts'
import type { Violation } from '../check/violation.ts'
import { keysOf, registerShape } from '../history/plan.ts'
import { cacheOf } from './cache-of.ts'
import { type LastingClients, repeatAndLast } from './lasting-clients.ts'
import { untilAnswered } from './program-calls.ts'
import type { Worker } from './worker.ts'
import { type Load, requireCoverage, type Tally, type Workload, type WorkloadContext } from './workload.ts'

const ROWS = 6
const CHANGES_PER_ROW = 2
const HOUR_MS = 3_600_000
const LOAD_MS_MEAN = 20
const OUTAGE_PROBABILITY = 0.6
const TIMEOUT_MS = [20, 300] as const
/** How long an outage goes on after the removal has ended. */
const OUTAGE_MS = [20, 600] as const
const READ_TIMEOUT_MS = 500
/** In a healed cluster, a repeat that has just begun on a dead connection fails, and the next one succeeds, within this time. */
const REPEATED_MS = 7_000
const POLL_MS = 100
const REJECTIONS_MIN = 3
const VIOLATIONS_SHOWN = 5

interface Row {
  readonly checker: RemovalChecker
  /** Only a `shared` row also gets entries that no loader has written. */
  readonly kind: 'loaded' | 'tagged' | 'shared'
}

const unloadedWrites: readonly ((
  cache: Cache,
  key: string,
  options: { timeout: number },
) => Promise<unknown>)[] = [
  (cache, key, options) => cache.set(key, UNLOADED_TEXT, options),
  (cache, key, options) => cache.set(key, UNLOADED_TEXT, { ...options, ...AS_KEPT, ttl: HOUR_MS }),
  (cache, key, options) => cache.set(key, UNLOADED_TEXT, { ...options, ifAbsent: true, ttl: HOUR_MS }),
  // This also turns a loaded number into a counter.
  (cache, key, options) => cache.incr(key, COUNTED, options),
]

export const removals: Workload = {
  name: 'removals',
  about:
    'removals that fail in an outage, and must still end the loaded entry and no other; only in the simulator',
  needs: ['simulated-ports'],
  hasShortTimeouts: true,
  simulated: { share: 0, clients: 5, isExclusive: true, readsChanges: true },
  start: async (context) => {
    const load = new RemovalLoad(context)
    return load.runOn(await repeatAndLast(context, 'removals', (worker) => load.step(worker), { thinkMs: 1 }))
  },
}

class RemovalLoad {
  readonly #context: WorkloadContext
  readonly #rows: Row[] = []
  readonly #active: Row[]
  /** The rows whose removal has rejected, and whose client is still cut off. */
  readonly #waiting = new Set<Row>()
  readonly #violations: Violation[] = []
  readonly #counts = {
    'removals rejected': 0,
    'reads after a rejected removal': 0,
    'unloaded writes after a rejected removal': 0,
  }

  constructor(context: WorkloadContext) {
    this.#context = context
    this.#active = Array.from({ length: ROWS }, () => this.#newRow())
  }

  runOn(clients: LastingClients): Load {
    const rejections = (): number => this.#counts['removals rejected']
    return {
      stop: () => clients.stop(),
      recover: async () => {
        const keepers = clients.survivors().map(({ name }) => name)
        await clients.once((worker) => this.#awaitRepeats(worker, keepers))
        await clients.close()
      },
      judge: async () => this.#judge(),
      lacks: () =>
        requireCoverage(rejections() >= REJECTIONS_MIN, 'removals', `only ${rejections()} removals rejected`),
      tally: (): Tally => ({ ...this.#counts }),
    }
  }

  step(worker: Worker): Promise<unknown> {
    const { random } = worker
    const row = random.pick(this.#waiting.size > 0 && random.chance(0.4) ? [...this.#waiting] : this.#active)
    if (!this.#waiting.has(row) && random.chance(0.25)) return this.#change(worker, row)
    return row.kind === 'shared' && random.chance(0.4)
      ? this.#writeUnloaded(worker, row)
      : this.#read(worker, row)
  }

  #judge(): Violation[] {
    const { applied } = this.#context
    if (applied === undefined) throw new Error('the workload removals needs the simulator')
    const deletions = this.#rows.flatMap(({ checker }) => checker.checkDeletions(applied.of(checker.key)))
    return [...deletions.slice(0, VIOLATIONS_SHOWN), ...this.#violations.slice(0, VIOLATIONS_SHOWN)]
  }

  #newRow(): Row {
    const { random } = this.#context
    // The simulator often moves the slots of these keys.
    const key = `removed:{${random.pick(keysOf(registerShape))}}${this.#rows.length}`
    const row: Row = {
      checker: new RemovalChecker(key),
      kind: random.pick(['loaded', 'tagged', 'shared'] as const),
    }
    this.#rows.push(row)
    return row
  }

  async #read(worker: Worker, row: Row): Promise<void> {
    const { name, client, clock, random, run } = worker
    const { checker, kind } = row
    const { key } = checker
    const options = { timeout: READ_TIMEOUT_MS, tags: kind === 'tagged' ? [key] : undefined }
    const load = async (): Promise<number> => {
      const { revision } = checker
      await clock.sleep(random.exponential(LOAD_MS_MEAN))
      return revision
    }
    const reads = {
      getOrSet: () => cacheOf(client).getOrSet(key, load, { ...options, ttl: HOUR_MS }),
      getMany: async () => (await cacheOf(client).getMany([key], options)).get(key),
      get: async () => (await run({ f: 'get', key, timeout: READ_TIMEOUT_MS })).seen?.value,
    }
    const method = random.pick(['getOrSet', 'getOrSet', 'getMany', 'get'] as const)
    if (checker.isKeptBy(name)) this.#counts['reads after a rejected removal'] += 1
    const check = checker.beginRead(`${name}'s ${method} at ${clock.nowMs().toFixed(2)} ms`, [name])
    this.#violations.push(...check(await reads[method]().catch(ignoreFailure)))
  }

  async #writeUnloaded({ client, random }: Worker, { checker }: Row): Promise<void> {
    if (checker.attempts.some(({ outcome }) => outcome === 'not-done'))
      this.#counts['unloaded writes after a rejected removal'] += 1
    await random
      .pick(unloadedWrites)(cacheOf(client), checker.key, { timeout: READ_TIMEOUT_MS })
      .catch(ignoreFailure)
  }

  async #change(worker: Worker, row: Row): Promise<void> {
    const { name, random, clock } = worker
    const method =
      row.kind === 'tagged' && random.chance(0.7) ? 'invalidate' : random.pick(['del', 'delMany'] as const)
    const rows = method === 'delMany' ? [...new Set([row, random.pick(this.#active)])] : [row]
    // Few outages are long enough for another client's write, so the repeat often finds one from before the call.
    if (row.kind === 'shared' && random.chance(0.7)) await this.#writeUnloaded(worker, row)
    const endOutage = random.chance(OUTAGE_PROBABILITY) ? await beginOutage(worker) : null
    const ends = rows.map(({ checker }) => checker.change())
    const isResolved = await remove(worker, method, rows).then(() => true, ignoreFailure)
    if (isResolved === true) for (const end of ends) end()
    else {
      this.#counts['removals rejected'] += 1
      this.#waiting.add(row)
      for (const end of ends) end(name)
    }
    // These reads begin in the outage, and often end after it. Without them, only the repeats in the background remove the entry.
    const reads = random.chance(0.5) ? rows.map((one) => this.#read(worker, one)) : []
    if (endOutage !== null) await clock.sleep(random.wholeOfAnyScale(...OUTAGE_MS))
    endOutage?.()
    this.#waiting.delete(row)
    await Promise.all(reads)
    for (const [at, { checker }] of this.#active.entries())
      if (checker.revision > CHANGES_PER_ROW) this.#active[at] = this.#newRow()
  }

  /** Reads each row until it obeys the rejected removals of the clients that still run. */
  async #awaitRepeats(worker: Worker, keepers: readonly string[]): Promise<void> {
    const { clock, run } = worker
    const dueMs = clock.nowMs() + REPEATED_MS
    const awaitRow = async (checker: RemovalChecker): Promise<void> => {
      const check = checker.beginRead(`${REPEATED_MS} ms after the faults, a new client`, keepers)
      const { value } = await untilAnswered(
        worker,
        async () => (await run({ f: 'get', key: checker.key })).seen ?? undefined,
      )
      const found = check(value)
      if (found.length === 0 || clock.nowMs() >= dueMs) return void this.#violations.push(...found)
      await clock.sleep(POLL_MS)
      return awaitRow(checker)
    }
    await Promise.all(this.#rows.map(({ checker }) => awaitRow(checker)))
  }
}

/** Cuts the client off, and resolves with the function that ends this. If its connections break first, a call certainly sends nothing. */
async function beginOutage({ host, random, clock }: Worker): Promise<() => void> {
  const breaks = random.chance(0.6)
  if (breaks) await host?.disconnect()?.end()
  const cut = host?.cut(breaks ? 'out' : random.pick(['in', 'out', 'both'] as const))
  if (breaks) await clock.sleep(10)
  return () => void cut?.end()
}

function remove(
  { client, clock, random }: Worker,
  method: 'del' | 'delMany' | 'invalidate',
  rows: readonly Row[],
): Promise<unknown> {
  const keys = rows.map(({ checker }) => checker.key)
  const timeout = random.wholeOfAnyScale(...TIMEOUT_MS)
  if (method === 'invalidate') return cacheOf(client).invalidate(keys, { timeout })
  const attempts = new Map<string, FirstAttempt>()
  for (const { checker } of rows) {
    const attempt: FirstAttempt = { callMs: clock.nowMs(), outcome: 'unknown', version: null }
    attempts.set(checker.key, attempt)
    checker.attempts.push(attempt)
  }
  // The observer of a call sees the outcome of the first attempt, and no repeat.
  const observer = ({ key, outcome, position, result }: OperationEvent): void => {
    const version = result?.type === 'deleted' && result.existed ? (position?.version ?? null) : null
    Object.assign(attempts.get(Buffer.from(key).toString()) ?? {}, { outcome, version })
  }
  const options = { timeout, observer }
  return method === 'del'
    ? cacheOf(client).del(keys[0] ?? '', options)
    : cacheOf(client).delMany(keys, options)
}

function ignoreFailure(error: unknown): undefined {
  // No fault explains an invalid argument or value.
  if (!(error instanceof QuorateError) || error.code.endsWith('_INVALID')) throw error
  return undefined
}
