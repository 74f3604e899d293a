// One seed is one run: plan, boot, load and faults, healing, final reads, verdict. The same seed gives the same trace.
import { Evictions } from '../check/evictions.ts'
import { checkFloor, checkNearFloor, floorFor } from '../check/floor.ts'
import { checkLogClock } from '../check/log-clock.ts'
import { checkShardOrder } from '../check/shard-order.ts'
import type { Violation } from '../check/violation.ts'
import type { ScheduledFault } from '../schedule/schedule.ts'
import { combined } from '../workload/combined.ts'
import {
  countHistory,
  countRelaxed,
  type HistoryCounts,
  type Operation,
  type RelaxedCounts,
} from '../workload/history.ts'
import { isGeneratedKey } from '../workload/plan.ts'
import type { Tally } from '../workload/workload.ts'
import { InvariantMonitor } from './invariant-monitor.ts'
import { ClientFleet } from './client-fleet.ts'
import type { CrashPointCounts } from './crash-points.ts'
import { installGuards } from './guards.ts'
import { Nemesis } from './nemesis.ts'
import type { ObservedMessage } from './observed-message.ts'
import { waitForPlan, waitForConvergence, heal, waitForSlotMoves } from './recovery.ts'
import { SimulatedCluster } from './simulated-cluster.ts'
import { wallMsAt } from './simulated-process.ts'
import { drawWorkloads, planRun, type RunPlan, type RunOverrides } from './swarm.ts'
import { Trace, type TraceLine } from './trace.ts'
import { World } from './world.ts'

const BOOT_BUDGET_MS = 30_000
/** The load goes on for this long on the healed cluster. */
const HEALED_LOAD_MS = 3_000
/** A client's last operation ends by its deadline, so a client that takes longer than this hangs. */
const STOP_BUDGET_MS = 15_000
const FINAL_READS_BUDGET_MS = 60_000

export interface SeedResult {
  readonly seed: number
  readonly plan: RunPlan
  readonly violations: readonly Violation[]
  readonly traceHash: string
  readonly events: number
  readonly simulatedMs: number
  /** CPU time of this process during the run. */
  readonly cpuMs: number
  readonly counts: HistoryCounts
  /** How many entries the cluster evicted. */
  readonly evictions: number
  /** How many keys scans showed, or showed to be absent. */
  readonly scanned: number
  /** How many operations of each workload were answered. */
  readonly workloads: Readonly<Record<string, number>>
  /** What workloads have counted besides. */
  readonly tally: Tally
  readonly relaxed: RelaxedCounts
  /** How many answers waited at a gate for near caches, at least. */
  readonly barrierWaits: number
  readonly faults: Readonly<Record<string, number>>
  readonly hashesCompared: number
  /** How many acknowledged writes were looked for on the disks. */
  readonly durableJudged: number
  /** How many times a slot with keys of the workload has come to another shard. */
  readonly slotsMoved: number
  /** How many leaders died at which step of a move of slots. */
  readonly crashPoints: CrashPointCounts
  /** When the load began, ms; the times of the schedule count from here. */
  readonly loadFromMs: number
  readonly schedule: readonly ScheduledFault[]
  /** What clients saw of single keys, and the cluster evicted of them; empty if nothing is wrong. */
  readonly history: readonly Operation[]
}

export interface RunOptions extends RunOverrides {
  /** Gets every readable line of the run. */
  readonly sink?: ((line: TraceLine) => void) | undefined
  /** Gets every message between nodes that decides something. It makes a run slower, but does not change it. */
  readonly message?: ((message: ObservedMessage) => void) | undefined
  /** Exactly these faults, in place of what the seed draws; such a run may be empty. */
  readonly schedule?: readonly ScheduledFault[] | undefined
}

/** Runs a seed. Never rejects: what goes wrong is a violation. Installs the guards for its duration. */
export async function runSeed(seed: number, options: RunOptions = {}): Promise<SeedResult> {
  const world = new World(seed, new Trace(options.sink), (host) => host.startsWith('n'))
  const cpuBefore = process.cpuUsage()
  const removeGuards = installGuards((error) => world.fail(error.stack ?? error.message))
  const onRejection = (error: unknown): void => world.failWith('unhandled rejection', error)
  process.on('unhandledRejection', onRejection)
  const run = new SeedRun(world, options)
  try {
    await run.execute()
  } catch (error) {
    world.failWith('the run was aborted', error)
  } finally {
    process.off('unhandledRejection', onRejection)
    removeGuards()
  }
  const { user, system } = process.cpuUsage(cpuBefore)
  return { ...run.result(), cpuMs: (user + system) / 1000 }
}

class SeedRun {
  readonly #world: World
  readonly #options: RunOptions
  readonly #plan: RunPlan
  readonly #evictions: Evictions
  readonly #cluster: SimulatedCluster
  readonly #invariants: InvariantMonitor
  readonly #clients: ClientFleet
  readonly #nemesis: Nemesis
  /** What the run had to show, and did not. */
  readonly #coverageViolations: Violation[] = []
  #loadFromMs = 0

  constructor(world: World, options: RunOptions) {
    const { schedule, message } = options
    const plan = planRun(world.seed, options)
    this.#world = world
    this.#options = options
    this.#plan = plan
    this.#evictions = new Evictions(() => world.time.nowMs)
    this.#cluster = new SimulatedCluster(world, {
      ...plan,
      removed: this.#evictions.reported,
      relocations: plan.faults.includes('move') || schedule?.some(({ kind }) => kind === 'move') === true,
      shardsChange: plan.slotPauseMsMean !== undefined,
    })
    this.#invariants = new InvariantMonitor(world, this.#cluster, plan, this.#evictions, message)
    this.#clients = new ClientFleet(
      world,
      this.#cluster,
      this.#invariants,
      plan.clientFaultPauseMsMean !== undefined,
    )
    this.#nemesis = new Nemesis({ world, cluster: this.#cluster, clients: this.#clients }, plan, schedule)
  }

  async execute(): Promise<void> {
    const [world, cluster, plan, clients] = [this.#world, this.#cluster, this.#plan, this.#clients]
    world.note('world', `plan ${JSON.stringify(plan)}`)
    for (const { name } of cluster.machines) cluster.startNode(name)
    this.#invariants.start()
    if (!(await world.until(() => cluster.served(), BOOT_BUDGET_MS)))
      return world.fail(`the cluster did not form: ${cluster.describe()}`)
    world.note('world', 'served')

    this.#loadFromMs = world.time.nowMs
    const evictions = plan.maxBytes > 0 ? this.#evictions.operations : undefined
    clients.start(drawWorkloads(world.seed, plan, this.#options), evictions)
    this.#nemesis.start()
    await world.pass(plan.durationMs)
    await this.#nemesis.stop()
    await heal(cluster, plan)
    await world.pass(HEALED_LOAD_MS)
    await this.#within(STOP_BUDGET_MS, 'the last operations of the clients', clients.stop())

    if (plan.operatorPauseMsMean !== undefined) await waitForPlan(cluster, plan)
    if (plan.slotPauseMsMean !== undefined) await waitForSlotMoves(cluster)
    await this.#within(FINAL_READS_BUDGET_MS, 'the final reads', clients.judge())
    await waitForConvergence(cluster)
    this.#evictions.checkKeys([...clients.histories.values()].flat())
    this.#invariants.check(true)
    if (this.#options.schedule === undefined)
      this.#coverageViolations.push(...this.#checkFloor(), ...clients.lacks())
  }

  result(): Omit<SeedResult, 'cpuMs'> {
    const world = this.#world
    const histories = [...this.#clients.histories]
    const seen = histories.flatMap(([, history]) => history)
    const called = seen.filter(isCalled)
    const all = [...seen, ...this.#evictions.operations]
    const violations = [
      ...world.violations,
      ...this.#invariants.violations,
      ...this.#evictions.violations,
      ...this.#clients.violations(),
      ...this.#coverageViolations,
      ...checkLogClock(all, wallMsAt),
      ...checkShardOrder(all),
    ]
    const { hashes: hashesCompared, durable: durableJudged, moved: slotsMoved } = this.#invariants.compared
    return {
      seed: world.seed,
      plan: this.#plan,
      violations,
      events: world.trace.events,
      traceHash: world.trace.digest(),
      simulatedMs: world.time.nowMs,
      counts: countHistory(called),
      evictions: this.#evictions.operations.length,
      scanned: seen.length - called.length,
      workloads: Object.fromEntries(histories.map(([name, history]) => [name, countAnswered(history)])),
      tally: this.#clients.tally(),
      relaxed: countRelaxed(called),
      barrierWaits: this.#invariants.barrierWaits.total,
      faults: Object.fromEntries(this.#nemesis.counts),
      hashesCompared,
      durableJudged,
      slotsMoved,
      crashPoints: this.#invariants.crashPoints,
      loadFromMs: this.#loadFromMs,
      schedule: this.#nemesis.schedule,
      history: violations.length === 0 ? [] : all.filter(({ key }) => isGeneratedKey(key)),
    }
  }

  /** Lets time pass until the work of the clients ends. If it fails or hangs, so does the run, which goes on so that more is seen. */
  #within(budgetMs: number, what: string, work: Promise<void>): Promise<void> {
    return this.#world.time.until(work, budgetMs).catch((error: unknown) => this.#world.failWith(what, error))
  }

  #checkFloor(): Violation[] {
    const { histories } = this.#clients
    const reads = countRelaxed([...histories.values()].flat())
    const near = this.#options.near === true ? checkNearFloor(reads, this.#invariants.barrierWaits.total) : []
    const size = {
      simulatedSeconds: this.#world.time.nowMs / 1000,
      // Other workloads, which a seed may or may not have, must not make up for this one, and neither must reads from memory.
      completedOperations: countAnswered(
        (histories.get(combined.name) ?? []).filter(({ isFromMemory }) => isFromMemory !== true),
      ),
      effectiveFaults: this.#nemesis.total,
      comparedStates: this.#invariants.compared.hashes,
      durableWrites: this.#invariants.compared.durable,
    }
    return [...checkFloor(size, floorFor(this.#plan.durationMs / 1_000)), ...near]
  }
}

/** The reads that the page of a scan stands for do not count as load. */
const isCalled = ({ inPage }: Operation): boolean => inPage !== true

const countAnswered = (history: readonly Operation[]): number => countHistory(history.filter(isCalled)).ok
