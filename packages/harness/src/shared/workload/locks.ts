// Clients contend for a few locks while they are paused, suspended, crashed, partitioned or given wrong clocks. The rules are in
// check/locks.ts.
//
// The clients call `lock` and `lead` with timeouts and aborts. Holders write by `transact` with a check of their token, and to a resource
// outside that compares tokens. The clients' faults come mostly while they hold a lock. They follow from the seed, and are not in the
// schedule.
//
// When a holder begins, the harness checks the `signal` of every earlier holder, even of a paused one. The run fails if:
// - a signal is not aborted once a later holder has begun, or a read has shown the lock to be gone;
// - in the simulator, a holder that was not paused has had no `abort` event by then;
// - a token repeats or goes back, or a write is accepted behind one with a newer token;
// - a client still waits 30 s after healing, or a lock's entry is left 15 s after that;
// - no lock changed hands, or no client had a pause or a wrong clock.
//
// The summary counts take-overs, in which a holder began before the earlier holder had released, and fenced writes, which were refused for
// their token. `quorate-harness run slow-clock` is the negative control: it shows that the checker finds a lock with two holders.
import { checkLocks } from '../check/locks.ts'
import { type Violation, violationsOf } from '../check/violation.ts'
import { cacheOf } from './cache-of.ts'
import { HostFaults } from './host-faults.ts'
import { LockHistory } from './lock-history.ts'
import { drawLockPlan } from './lock-plan.ts'
import { guardedKey, LockCycle, unlessFailed } from './lock-cycle.ts'
import type { Worker } from './worker.ts'
import { requireCoverage, type Load, type Tally, type Workload, type WorkloadContext } from './workload.ts'

/** The hash tags put the locks into slots that the simulated operators move. */
const LOCKS = ['{key-0}lock', '{key-1}lock', '{key-2}lock']
/** Concurrent callers per client. They share a connection and may wait for the same lock. */
const CALLERS = 2
const THINK_MS = 3
const READERS = 2
/** After healing, every waiter must get its lock within this time, even if some locks have to expire first. */
const DRAIN_MS = 30_000
/** A lock that is not renewed must expire within this time. It allows for the longest `ttl`, restarted by one or two leader changes. */
const EXPIRY_TIMEOUT_MS = 15_000
const POLL_MS = 100

const violation = violationsOf('locks')

export const locks: Workload = {
  name: 'locks',
  about: 'locks and elections, whose holders pause, crash, are cut off and have wrong clocks',
  needs: ['quorate'],
  simulated: { clients: 4 },
  start: (context) => new LockLoad(context).start(),
}

class LockLoad {
  readonly #context: WorkloadContext
  readonly #history: LockHistory
  readonly #faults: HostFaults
  readonly #cycles = new Set<LockCycle>()

  constructor(context: WorkloadContext) {
    this.#context = context
    this.#history = new LockHistory(context.clock, !context.keepsTime)
    this.#faults = new HostFaults(context, () => this.#history.holders())
  }

  async start(): Promise<Load> {
    const context = this.#context
    const injecting = this.#faults.run()
    const [holders, readers] = await Promise.all([
      context.repeat('locks', (worker) => this.#take(worker), {
        workers: CALLERS,
        thinkMs: THINK_MS,
        hasHosts: true,
      }),
      context.repeat('locks-reader', (worker) => this.#read(worker, worker.random.pick(LOCKS)), {
        count: READERS,
      }),
    ])
    let drained: Promise<unknown> = Promise.resolve()
    return {
      // Waiters stay queued and `judge` waits for them, because draining may take longer than a run allows for `stop`.
      stop: async () => {
        this.#faults.stop()
        for (const cycle of this.#cycles) cycle.releaseEarly()
        drained = holders.stop()
        drained.catch(() => {})
        await Promise.all([injecting, readers.stop()])
      },
      judge: async () => {
        const stuck = await this.#drain()
        if (stuck.length === 0) await drained
        const leaked = await readers.once((worker) => this.#findLeakedLocks(worker))
        return [...checkLocks(this.#history.events), ...stuck, ...leaked]
      },
      lacks: () => [
        ...requireCoverage((this.#history.counts['hand-overs'] ?? 0) > 0, 'locks', 'no lock changed hands'),
        ...this.#faults.missing.flatMap((kind) => requireCoverage(false, 'locks', `no ${kind} took effect`)),
      ],
      tally: () => this.#tally(),
    }
  }

  async #take(worker: Worker): Promise<void> {
    const { host, random } = worker
    if (host === null) throw new Error(`${worker.name} has no host`)
    this.#faults.hosts.add(host)
    const cycle = new LockCycle(worker, host, drawLockPlan(LOCKS, random), this.#history)
    this.#cycles.add(cycle)
    await cycle.run()
    this.#cycles.delete(cycle)
  }

  /**
   * Reads the lock's entry and the key that its holders write, which also reveals writes whose response was lost. Resolves with whether the
   * lock is free.
   */
  async #read({ client, run }: Worker, lock: string): Promise<boolean> {
    const history = this.#history
    const { seen } = await run({ f: 'get', key: guardedKey(lock) })
    if (typeof seen?.version === 'number') history.stored(lock, Number(seen.value), seen.version)
    const since = history.events.length
    const entry = cacheOf(client).getEntry(lock)
    const version = await unlessFailed(entry.then((found) => found?.version ?? 0))
    if (version !== undefined) history.saw(lock, version, since)
    return version === 0
  }

  /** Waits until every live client has finished its lock cycle. Reports and aborts the cycles that do not finish. */
  async #drain(): Promise<Violation[]> {
    const living = (): LockCycle[] => [...this.#cycles].filter(({ request }) => !request.host.isKilled)
    await this.#until(DRAIN_MS, async () => living().length === 0)
    return living().map((cycle) => {
      cycle.abort()
      const { client, lock } = cycle.request
      return violation(
        `${lock}: ${client} is still waiting ${DRAIN_MS} ms after healing: ${JSON.stringify(cycle.plan)}`,
      )
    })
  }

  async #findLeakedLocks(worker: Worker): Promise<Violation[]> {
    const areFree = await Promise.all(
      LOCKS.map((lock) => this.#until(EXPIRY_TIMEOUT_MS, () => this.#read(worker, lock))),
    )
    return LOCKS.filter((_, at) => areFree[at] !== true).map((lock) =>
      violation(
        `${lock}: its entry is still there, or cannot be read, ${EXPIRY_TIMEOUT_MS} ms after the last holder`,
      ),
    )
  }

  async #until(budgetMs: number, isDone: () => Promise<boolean>): Promise<boolean> {
    const { clock } = this.#context
    const deadlineMs = clock.nowMs() + budgetMs
    while (!(await isDone())) {
      if (clock.nowMs() > deadlineMs) return false
      await clock.sleep(POLL_MS)
    }
    return true
  }

  #tally(): Tally {
    const counts = Object.entries({ ...this.#history.counts, ...this.#faults.counts })
    return Object.fromEntries(counts.map(([name, count]) => [`lock ${name}`, count]))
  }
}
