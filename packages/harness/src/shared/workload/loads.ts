// Tests `getOrSet` with the default `whenAway`: no call fails that would succeed without a cache, and yet few loaders run.
//
// The run has rounds. Each round has new rows, whose loaders are quick, slow, hung, failing or empty, and a cluster that is healthy, slow,
// starting or away for some or all clients. The run's faults come on top. Calls arrive whether or not earlier ones have ended, as the
// requests of a service do. Each client also probes the cluster, so that check/loads.ts knows when the cluster was quick. Some
// loaders call `getOrSet` themselves, as the loader of a page does for its rows.
import { isPromised, TIMER_SLACK_MS } from '../check/load-deadlines.ts'
import { type LoadHistory, type Probe, PROBE_PAUSE_MS, wasQuick } from '../check/load-history.ts'
import { isExpired } from '../check/load-results.ts'
import { checkLoads } from '../check/loads.ts'
import type { ClientHost } from '../lab/client-host.ts'
import type { FaultHandle } from '../lab/network.ts'
import { deal, drawRoundTripMs, drawRow, REACHES, ROW_KINDS, type RowKind, TIMEOUT_MS } from './load-plan.ts'
import { ENTRY_PREFIX, LoadRow, type Nesting, SCOPE_PREFIX } from './load-row.ts'
import type { Worker } from './worker.ts'
import { requireCoverage, type Tally, type Workload, type WorkloadContext } from './workload.ts'

/** Long enough for calls that begin after a client has seen a load run for a whole timeout. */
const ROUND_MS = 2.5 * TIMEOUT_MS
const ROWS_PER_ROUND = 3
/** The longest pause between two calls of a client. */
const GAP_MS_MAX = 160
/** The probability that a call reads a row of its own, so that no other load can excuse its timeout. */
const SOLE_PROBABILITY = 0.08
/** The probability that a client also makes a call with nested calls. */
const NESTING_PROBABILITY = 0.08
/** The probability of a burst of calls, which exceeds the limit of loads without a lease. */
const BURST_PROBABILITY = 0.01
const BURST_CALLS = 12
/** How often the clients are checked for pauses, wrong clocks and crashes. */
const WATCH_MS = 20

const CALLS_MIN = 20
const VIOLATIONS_SHOWN = 8

export const loads: Workload = {
  name: 'loads',
  about: 'getOrSet fails no call that would succeed without a cache, and runs few loaders',
  needs: ['quorate'],
  hasShortTimeouts: true,
  simulated: { share: 0, isExclusive: true, clients: 3 },
  start: async (context) => {
    const run = new LoadRun(context)
    const options = { thinkMs: 0, hasHosts: true, isLazy: true }
    const clients = await context.repeat('loads', (worker) => run.step(worker), options)
    const { history } = run
    return {
      stop: async () => {
        await run.stop()
        await clients.stop()
      },
      judge: async () => checkLoads(history).slice(0, VIOLATIONS_SHOWN),
      lacks: () => {
        const calls = history.keys.flatMap((key) => key.calls).filter(({ outcome }) => outcome !== undefined)
        const shortfall = `${calls.length} calls ended, expected at least ${CALLS_MIN}`
        return requireCoverage(calls.length >= CALLS_MIN, 'loads', shortfall)
      },
      tally: () => tallyOf(history),
    }
  },
}

interface Client {
  readonly worker: Worker
  readonly host: ClientHost
  /** The calls, changes and probes in flight. */
  readonly tasks: Set<Promise<void>>
  /** The latest probe. */
  probe: Probe | null
  hasRunSinceCheck: () => boolean
}

class LoadRun {
  readonly history: LoadHistory = { timeoutMs: TIMEOUT_MS, keys: [], probes: [], stalls: [] }
  readonly #context: WorkloadContext
  readonly #rows: LoadRow[] = []
  /** The clients that have not crashed. */
  readonly #clients = new Map<Worker, Client>()
  readonly #errors: unknown[] = []
  readonly #loops: Promise<unknown>
  /** The nested calls of a round share this row, so that they meet hits, changes and the loads of other calls. */
  #nestedRow: LoadRow | null = null
  #roundRows: readonly LoadRow[] = []
  /** Impairs a client that starts during an outage. Null while there is none. */
  #impairNewClient: ((host: ClientHost) => void) | null = null
  #isStopped = false

  constructor(context: WorkloadContext) {
    this.#context = context
    this.#loops = Promise.all([this.#runRounds(), this.#watchClients()])
  }

  /** Starts a client's next call, and does not wait for it. */
  async step(worker: Worker): Promise<void> {
    const { clock, random } = worker
    if (this.#errors.length > 0) throw this.#errors[0]
    if (!this.#isStopped) {
      const client = this.#clients.get(worker) ?? this.#add(worker)
      const isSole = random.chance(SOLE_PROBABILITY)
      const row = isSole ? this.#newRow('slow') : random.pick(this.#roundRows)
      if (!isSole && random.chance(row.plan.changeProbability)) this.#track(client, row.change(worker))
      else
        for (let left = random.chance(BURST_PROBABILITY) ? BURST_CALLS : 1; left > 0; left -= 1)
          this.#track(client, row.read(worker))
      if (random.chance(NESTING_PROBABILITY)) this.#track(client, this.#readWithNesting(worker))
    }
    await clock.sleep(random.between(1, GAP_MS_MAX))
  }

  /** Starts no more calls, and resolves when those in flight have ended. */
  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#loops
    if (this.#errors.length > 0) throw this.#errors[0]
  }

  #add(worker: Worker): Client {
    const { host } = worker
    if (host === null) throw new Error('the clients of loads need hosts')
    const client: Client = {
      worker,
      host,
      tasks: new Set(),
      probe: null,
      hasRunSinceCheck: host.watchPauses(),
    }
    this.#clients.set(worker, client)
    this.#impairNewClient?.(host)
    this.#track(client, this.#probe(client))
    return client
  }

  #track({ tasks }: Client, work: Promise<void>): void {
    const task: Promise<void> = work
      .catch((error: unknown) => void this.#errors.push(error))
      .then(() => void tasks.delete(task))
    tasks.add(task)
  }

  #newRow(kind: RowKind): LoadRow {
    const row = new LoadRow(this.#rows.length, drawRow(kind, this.#context.random), this.history.probes)
    this.#rows.push(row)
    this.history.keys.push(row.history)
    return row
  }

  async #readWithNesting(worker: Worker): Promise<void> {
    const { random } = worker
    const shared = (this.#nestedRow ??= this.#newRow('quick'))
    const draw = (depth: number): Nesting => ({
      isParallel: random.chance(0.3),
      reads: Array.from({ length: 1 + random.below(3) }, () =>
        random.chance(0.35)
          ? { row: shared }
          : { row: this.#newRow('quick'), nesting: depth > 1 ? draw(depth - 1) : undefined },
      ),
    })
    await this.#newRow('slow').read(worker, draw(random.pick([1, 1, 2])))
    if (random.chance(0.3)) await shared.change(worker)
  }

  async #runRounds(): Promise<void> {
    const { random } = this.#context
    const [kinds, reaches] = [deal(ROW_KINDS, random), deal(REACHES, random)]
    while (!this.#isStopped) {
      this.#roundRows = Array.from({ length: ROWS_PER_ROUND }, () => this.#newRow(kinds.next().value))
      this.#nestedRow = null
      const reach = reaches.next().value
      const healthyMs = reach === 'healthy' ? ROUND_MS : random.pick([0, random.between(0, TIMEOUT_MS)])
      await this.#sleep(healthyMs)
      if (reach === 'healthy' || this.#isStopped) continue
      const roundTripMs = drawRoundTripMs(random)
      const faults: FaultHandle[] = []
      const impair = (host: ClientHost): void =>
        void faults.push(reach === 'slow' ? host.delay(roundTripMs) : host.cut('both'))
      const victims = random.shuffle([...this.#clients.values()]).slice(random.pick([0, 0, 1, 2]))
      this.#impairNewClient = impair
      for (const { worker, host } of victims) {
        impair(host)
        if (reach === 'starting') worker.crashAfter(0)
      }
      const outageMs = (ROUND_MS - healthyMs) * random.pick([1, random.next()])
      await this.#sleep(outageMs)
      this.#impairNewClient = null
      for (const fault of faults) await fault.end()
      await this.#sleep(ROUND_MS - healthyMs - outageMs)
    }
  }

  /** Sleeps in steps, so that an outage ends soon after `stop`. */
  async #sleep(ms: number): Promise<void> {
    for (let leftMs = ms; leftMs > 0 && !this.#isStopped; leftMs -= GAP_MS_MAX)
      await this.#context.clock.sleep(Math.min(leftMs, GAP_MS_MAX))
  }

  /** Probes the shards of the entries and of the tag state, for as long as the client has other tasks or may get some. */
  async #probe(client: Client): Promise<void> {
    const { client: connection, clock, run } = client.worker
    while (!this.#isStopped || client.tasks.size > 1) {
      const probe = { fromMs: clock.nowMs(), toMs: Infinity, hasFailed: false }
      this.history.probes.push(probe)
      client.probe = probe
      // Writes cost the simulator more than reads, and those of one client suffice to show slow disks.
      const [oldest] = this.#clients.values()
      const f = client === oldest ? 'del' : 'get'
      const answers = await Promise.all(
        [ENTRY_PREFIX, SCOPE_PREFIX].map((key) => {
          const operation = { f, key, argument: null, expectedVersion: null, timeout: TIMEOUT_MS } as const
          // Left to itself, `run` would read from a near cache.
          return run(operation, () => connection.execute(operation))
        }),
      )
      probe.hasFailed = answers.some(({ type }) => type !== 'ok')
      probe.toMs = clock.nowMs()
      await clock.sleep(PROBE_PAUSE_MS)
    }
  }

  /** Records the stalls and crashes of clients, until the run has stopped and their tasks have ended. */
  async #watchClients(): Promise<void> {
    const { clock } = this.#context
    while (!this.#isStopped || [...this.#clients.values()].some(({ tasks }) => tasks.size > 0)) {
      const fromMs = clock.nowMs()
      await clock.sleep(WATCH_MS)
      const toMs = clock.nowMs()
      // On real processes, the whole harness may stand still.
      const isLate = toMs - fromMs > WATCH_MS + TIMER_SLACK_MS / 2
      for (const client of this.#clients.values()) {
        const { worker, host } = client
        if (host.isKilled) this.#remove(client, fromMs)
        else if (isLate || host.isSkewed || !client.hasRunSinceCheck())
          this.history.stalls.push({ client: worker.name, fromMs, toMs: toMs + WATCH_MS })
        client.hasRunSinceCheck = host.watchPauses()
      }
    }
  }

  #remove({ worker, probe }: Client, crashedMs: number): void {
    this.#clients.delete(worker)
    for (const row of this.#rows) row.abandon(worker.name, crashedMs)
    if (probe !== null) probe.toMs = Math.min(probe.toMs, crashedMs + WATCH_MS)
    // Writes may wait until the lease of the dead client's near cache has expired.
    if (worker.isNear)
      this.history.stalls.push({ client: worker.name, fromMs: crashedMs, toMs: crashedMs + 2 * TIMEOUT_MS })
  }
}

function tallyOf(history: LoadHistory): Tally {
  const calls = history.keys.flatMap((key) => key.calls)
  const promised = calls.filter((call) => call.outcome !== undefined && isPromised(history, call))
  const runs = history.keys.flatMap((key) => key.loads)
  const expired = history.keys.flatMap((key) =>
    key.calls.filter(
      (call) => call.outcome?.type === 'value' && isExpired(history, key, call.outcome.load, call),
    ),
  )
  const outers = new Set(calls.map(({ outer }) => outer))
  return {
    'promised calls': promised.length,
    'promised calls on a quick cluster': promised.filter(({ fromMs, toMs }) =>
      wasQuick(history, fromMs, toMs),
    ).length,
    'promised calls that timed out': promised.filter(({ outcome }) => outcome?.type === 'rejected').length,
    'promised calls with nested calls on a slow cluster': promised.filter(
      (call) => outers.has(call) && !wasQuick(history, call.fromMs, call.toMs),
    ).length,
    'nested calls that hit': calls.filter(
      ({ outer, outcome, fromMs }) =>
        outer !== undefined && outcome?.type === 'value' && outcome.load.toMs < fromMs,
    ).length,
    'loads with a lease': runs.filter(({ hasLease }) => hasLease).length,
    'loads without a lease': runs.filter(({ hasLease }) => !hasLease).length,
    'expired values served after a failure': expired.length,
  }
}
