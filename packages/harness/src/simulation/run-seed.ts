// One seed is one run: plan, boot, load and faults, healing, final reads, verdict. The same seed gives the same trace.
import { limits } from '@quorate/protocol'
import { checkCounters, totalCounters } from '../check/counters.ts'
import { Evictions } from '../check/evictions.ts'
import { checkFills } from '../check/fills.ts'
import { checkFloor } from '../check/floor.ts'
import { judgeHistory } from '../check/judge.ts'
import { checkLogClock } from '../check/log-clock.ts'
import { checkPresence } from '../check/presence.ts'
import { checkShardOrder } from '../check/shard-order.ts'
import type { Violation } from '../check/violation.ts'
import { checkWindows } from '../check/windows.ts'
import {
  countHistory,
  countRelaxed,
  type HistoryCounts,
  type Operation,
  type RelaxedCounts,
  type Seen,
} from '../workload/history.ts'
import { slotsOf } from '../workload/key-slots.ts'
import { keysOf, registerShape, type WorkloadShape } from '../workload/plan.ts'
import { readAllKeys } from '../workload/worker.ts'
import { AlwaysOn } from './always-on.ts'
import type { CrashPointCounts } from './crash-points.ts'
import { ClientFleet } from './client-fleet.ts'
import { Fillers } from './fillers.ts'
import { largeValues } from './large-values.ts'
import { installGuards } from './guards.ts'
import { LoyalClients } from './loyal-clients.ts'
import { withdrawChanges } from './membership-faults.ts'
import type { ScheduledFault } from '../schedule/schedule.ts'
import { Nemesis } from './nemesis.ts'
import type { ObservedMessage } from './observed-message.ts'
import { PlanWatch } from './plan-watch.ts'
import { SeededRandom } from './seeded-random.ts'
import { SlotWatch } from './slot-watch.ts'
import { createSimulatedClient, type SimulatedClient } from './simulated-client.ts'
import { wallMsAt } from './simulated-process.ts'
import { SimulatedCluster } from './simulated-cluster.ts'
import { drawReadMix } from './read-mix.ts'
import { Scanner } from './scanner.ts'
import { planRun, type RunPlan, withShards, withSlotMoves } from './swarm.ts'
import { Trace, type TraceLine } from './trace.ts'
import { Visitors, WINDOW_MS } from './visitors.ts'
import { World } from './world.ts'

const BOOT_BUDGET_MS = 30_000
/** After everything is healed, every shard must be served within this time. */
const RECOVERY_BUDGET_MS = 20_000
/** The load goes on for this long on the healed cluster. */
const HEALED_LOAD_MS = 3_000
/** A client's last operation ends by its deadline, so a client that takes longer than this hangs. */
const DRAIN_BUDGET_MS = 15_000
const FINAL_READS_BUDGET_MS = 60_000
const CONVERGENCE_BUDGET_MS = 20_000
/** Within this time, and as much more for each shard, replicas are where the plan of the operators wants them. */
const PLAN_BUDGET_MS = 40_000
const PLAN_BUDGET_MS_PER_SHARD = 2_000
/** Within this time all slots have moved where the last operator wants them. */
const SLOTS_BUDGET_MS = 120_000
/** A calmer load than on real processes: each operation gets more simulated time, and so more faults. */
const simulatedShape: WorkloadShape = { ...registerShape, thinkMsMean: 400 }
const OBSERVE_EVERY_MS = 600
/** A slot stands still for longer than that while it moves. */
const OBSERVE_MOVES_EVERY_MS = 20
const FINAL_READ_ATTEMPTS = 3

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
  /** How many operations the calls of `getOrSet` were made of. */
  readonly fills: number
  readonly relaxed: RelaxedCounts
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
  /** What clients saw and the cluster evicted; empty if nothing is wrong. */
  readonly history: readonly Operation[]
}

export interface RunOptions {
  /** Gets every readable line of the run. */
  readonly sink?: ((line: TraceLine) => void) | undefined
  /** Gets every message between nodes that decides something. It makes a run slower, but does not change it. */
  readonly message?: ((message: ObservedMessage) => void) | undefined
  /** Shards of the cluster, in place of what the seed draws. */
  readonly shards?: number | undefined
  /** Makes the run bounded and loads through `getOrSet`, whatever the seed draws. */
  readonly cache?: boolean | undefined
  /** Lets nodes come back elsewhere now and then, whatever the seed draws. */
  readonly relocations?: boolean | undefined
  /** Lets operators change the plan of the cluster, which heals itself, whatever the seed draws. */
  readonly plans?: boolean | undefined
  /** Lets slots move between shards, there and back, whatever the seed draws. */
  readonly slotMoves?: boolean | undefined
  /** Exactly these faults, in place of what the seed draws; such a run may be empty. */
  readonly schedule?: readonly ScheduledFault[] | undefined
}

/** Runs a seed. Never rejects: what goes wrong is a violation. Installs the guards for its duration. */
export async function runSeed(seed: number, options: RunOptions = {}): Promise<SeedResult> {
  const drawn = planRun(new SeededRandom(seed, 'plan'), options.cache, options.relocations, options.plans)
  const sized = options.shards === undefined ? drawn : withShards(drawn, options.shards)
  const plan = options.slotMoves === true ? withSlotMoves(sized, new SeededRandom(seed, 'slot-moves')) : sized
  const world = new World(seed, new Trace(options.sink), (host) => host.startsWith('n'))
  const cpuBefore = process.cpuUsage()
  const removeGuards = installGuards((error) => world.fail(error.stack ?? error.message))
  const onRejection = (error: unknown): void =>
    world.fail(
      `unhandled rejection: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`,
    )
  process.on('unhandledRejection', onRejection)
  const run = new SeedRun(world, plan, options)
  try {
    await run.execute()
  } catch (error) {
    world.fail(
      `the run broke off: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`,
    )
  } finally {
    process.off('unhandledRejection', onRejection)
    removeGuards()
  }
  const { user, system } = process.cpuUsage(cpuBefore)
  return { ...run.result(), cpuMs: (user + system) / 1000 }
}

class SeedRun {
  readonly #world: World
  readonly #plan: RunPlan
  readonly #cluster: SimulatedCluster
  readonly #given: readonly ScheduledFault[] | undefined
  readonly #clients: ClientFleet
  readonly #scanner: Scanner
  readonly #fillers: Fillers
  readonly #loyal: LoyalClients
  readonly #visitors: Visitors
  readonly #nemesis: Nemesis
  readonly #always: AlwaysOn
  readonly #evictions: Evictions
  readonly #history: Operation[] = []
  #finalReads = new Map<string, Seen>()
  #loadFromMs = 0
  #finished = false

  constructor(world: World, plan: RunPlan, { schedule: given, message }: RunOptions) {
    this.#given = given
    this.#world = world
    this.#plan = plan
    if (plan.largeValues) world.codec = largeValues
    this.#evictions = new Evictions(() => world.time.nowMs)
    const removed = this.#evictions.reported
    const relocations = plan.faults.includes('move') || given?.some(({ kind }) => kind === 'move') === true
    this.#cluster = new SimulatedCluster(world, { ...plan, removed, relocations, shardsChange: this.#moving })
    this.#always = new AlwaysOn(world, this.#cluster, plan, slotsOf(keysOf(simulatedShape)), message)
    const reads = drawReadMix(new SeededRandom(world.seed, 'reads'))
    world.note('world', `reads ${JSON.stringify(reads)}`)
    this.#clients = new ClientFleet(world, this.#cluster, { ...simulatedShape, reads }, (operation) =>
      this.#record(operation),
    )
    this.#scanner = new Scanner(world, this.#cluster, keysOf(simulatedShape))
    this.#fillers = new Fillers(world, this.#cluster)
    this.#loyal = new LoyalClients(world, this.#cluster, (operation) => this.#record(operation))
    this.#visitors = new Visitors(world, this.#cluster)
    this.#nemesis = new Nemesis({ world, cluster: this.#cluster, clients: this.#clients }, plan, given)
  }

  /** Whether slots move between shards. */
  get #moving(): boolean {
    return this.#plan.slotPauseMsMean !== undefined
  }

  async execute(): Promise<void> {
    const world = this.#world
    world.note('world', `plan ${JSON.stringify(this.#plan)}`)
    for (const { name } of this.#cluster.machines) this.#cluster.startNode(name)
    this.#observe()
    if (this.#moving) this.#observeMoves()
    if (!(await world.until(() => this.#cluster.served(), BOOT_BUDGET_MS))) {
      world.fail(`the cluster did not form: ${this.#cluster.describe()}`)
      return
    }
    world.note('world', 'served')
    await this.#load()
    await this.#readEverything()
    if (this.#plan.operatorPauseMsMean !== undefined) await this.#carryOutPlan()
    if (this.#moving) await this.#moveSlots()
    if (!(await world.until(() => this.#cluster.converged(), CONVERGENCE_BUDGET_MS)))
      world.fail(`replicas did not converge: ${this.#cluster.describe()}`)
    this.#fillers.end()
    this.#finished = true
    this.#look()
  }

  result(): Omit<SeedResult, 'cpuMs'> {
    const world = this.#world
    const counts = countHistory(this.#history)
    const counters = new Map([...this.#finalReads].map(([key, seen]) => [key, counterValue(seen)]))
    const { hashes: hashesCompared, durable: durableJudged, moved: slotsMoved } = this.#always.compared
    const size = {
      simulatedSeconds: world.time.nowMs / 1000,
      completedOperations: counts.ok,
      effectiveFaults: this.#nemesis.total,
      comparedStates: hashesCompared,
      durableWrites: durableJudged,
    }
    const evictions = this.#evictions.operations.filter(
      ({ key }) => !Fillers.owns(key) && !Visitors.owns(key),
    )
    const fills = [
      ...this.#fillers.operations,
      ...this.#evictions.operations.filter(({ key }) => Fillers.owns(key)),
    ]
    const visits = [
      ...this.#visitors.operations,
      ...this.#evictions.operations.filter(({ key }) => Visitors.owns(key)),
    ]
    const evicted = new Set(evictions.map(({ key }) => key))
    // An evicted counter has lost what it counted; `judgeHistory` knows when, and judges it.
    const kept = this.#history.filter(({ key }) => !evicted.has(key))
    const history = [...this.#history, ...evictions]
    const seen = [...history, ...this.#scanner.operations]
    const checks = this.#finished
      ? [
          ...checkCounters(totalCounters(kept, counters)),
          ...checkPresence(history, this.#finalReads),
          ...(this.#given === undefined ? checkFloor(size) : []),
        ]
      : []
    const violations = [
      ...world.violations,
      ...this.#always.violations,
      ...this.#evictions.violations,
      ...judgeHistory(seen),
      ...checkLogClock([...seen, ...fills, ...visits], wallMsAt),
      ...checkShardOrder([...seen, ...fills, ...visits]),
      ...this.#fillers.violations,
      ...checkFills(fills),
      ...checkWindows(visits, WINDOW_MS),
      ...checks,
    ]
    return {
      seed: world.seed,
      plan: this.#plan,
      violations,
      events: world.trace.events,
      traceHash: world.trace.digest(),
      simulatedMs: world.time.nowMs,
      counts,
      evictions: this.#evictions.operations.length,
      scanned: this.#scanner.operations.length,
      fills: this.#fillers.operations.length,
      relaxed: countRelaxed(this.#history),
      faults: Object.fromEntries(this.#nemesis.counts),
      hashesCompared,
      durableJudged,
      slotsMoved,
      crashPoints: this.#always.crashPoints,
      loadFromMs: this.#loadFromMs,
      schedule: this.#nemesis.schedule,
      history: violations.length === 0 ? [] : seen,
    }
  }

  /** Lets clients work, first under faults, then on a healed cluster. */
  async #load(): Promise<void> {
    const world = this.#world
    for (let number = 1; number <= this.#plan.clients; number++) this.#clients.startOne()
    this.#scanner.start()
    if (this.#plan.fills) this.#fillers.start()
    this.#loyal.start()
    this.#visitors.start()
    this.#loadFromMs = world.time.nowMs
    this.#nemesis.start()
    await world.pass(this.#plan.durationMs)
    this.#nemesis.stop()
    this.#heal()
    if (!(await world.until(() => this.#allServed(), RECOVERY_BUDGET_MS)))
      world.fail(`not served ${RECOVERY_BUDGET_MS} ms after healing: ${this.#cluster.describe()}`)
    await world.pass(HEALED_LOAD_MS)
    this.#clients.stop()
    this.#scanner.stop()
    this.#fillers.stop()
    this.#loyal.stop()
    this.#visitors.stop()
    const hasEnded = (): boolean =>
      this.#clients.working === 0 &&
      !this.#scanner.working &&
      !this.#fillers.working &&
      !this.#loyal.working &&
      !this.#visitors.working
    if (!(await world.until(hasEnded, DRAIN_BUDGET_MS)))
      world.fail(
        `${this.#clients.working} clients, a scan or a load hang: an operation did not end by its deadline`,
      )
  }

  #heal(): void {
    const world = this.#world
    world.weather.clear()
    world.weather.climate = { ...this.#plan.climate, loss: 0, duplication: 0, overtakingMs: 0 }
    world.applyWeather()
    for (const { name, refused } of this.#cluster.machines) if (!refused) this.#cluster.restartNode(name)
    world.note('world', 'healed for good')
    // Where replicas are placed by a plan, it has to find the way out of changes that cannot end.
    if (this.#plan.operatorPauseMsMean === undefined) withdrawChanges(this.#cluster)
  }

  async #carryOutPlan(): Promise<void> {
    const watch = new PlanWatch(this.#cluster)
    watch.look()
    const budgetMs = PLAN_BUDGET_MS + PLAN_BUDGET_MS_PER_SHARD * this.#plan.shards
    if (!(await this.#world.until(() => watch.isAtRest, budgetMs)))
      this.#world.fail(`the plan is not carried out after ${budgetMs} ms: ${watch.flaws.join('; ')}`)
  }

  /** Waits until all slots are where operators want them. */
  async #moveSlots(): Promise<void> {
    const watch = new SlotWatch(this.#cluster)
    watch.look()
    if (!(await this.#world.until(() => watch.isAtRest, SLOTS_BUDGET_MS)))
      this.#world.fail(`slots are not where they shall be after ${SLOTS_BUDGET_MS} ms: ${watch.told}`)
    else if (
      !(await this.#world.until(() => this.#cluster.slotsOwned() === limits.slots, RECOVERY_BUDGET_MS))
    )
      this.#world.fail(`the shards own ${this.#cluster.slotsOwned()} slots together, of ${limits.slots}`)
  }

  #allServed(): boolean {
    return (
      this.#cluster.machines.every(({ running, refused }) => running || refused) && this.#cluster.served()
    )
  }

  async #readEverything(): Promise<void> {
    const client = this.#client('c0')
    let done = false
    const keys = keysOf(simulatedShape)
    void readAllKeys(this.#workerOptions(client), keys, FINAL_READ_ATTEMPTS).then((seen) => {
      this.#finalReads = seen
      done = true
    })
    if (!(await this.#world.until(() => done, FINAL_READS_BUDGET_MS)))
      this.#world.fail('the final reads did not end')
  }

  #client(name: string): SimulatedClient {
    return createSimulatedClient(name, this.#world, this.#cluster)
  }

  #workerOptions(client: SimulatedClient): {
    process: string
    client: SimulatedClient['client']
    clock: SimulatedClient['clock']
    record: (operation: Operation) => void
  } {
    const { name, clock } = client
    return { process: name, client: client.client, clock, record: (operation) => this.#record(operation) }
  }

  #record(operation: Operation): void {
    this.#history.push(operation)
    this.#always.answered(operation)
    const { process, type, f, key, seen, error } = operation
    this.#world.trace.text(this.#world.time.nowMs, process, `${type} ${f} ${key} ${String(seen?.value)}`)
    if (type !== 'ok') this.#world.note(process, `${type} ${f} ${key} ${error ?? ''}`)
  }

  #observeMoves(): void {
    this.#always.lookAtMoves()
    this.#world.process.schedule(OBSERVE_MOVES_EVERY_MS, 'observe', () => this.#observeMoves())
  }

  #observe(): void {
    this.#look()
    this.#world.process.schedule(OBSERVE_EVERY_MS, 'observe', () => this.#observe())
  }

  #look(): void {
    const statuses = this.#always.look()
    // A shard that gives slots away, or takes full ones, is above its limit until it has evicted.
    if (!this.#moving || this.#finished) for (const status of statuses) this.#evictions.observe(status)
  }
}

/** Returns 0 for an absent counter, which was never incremented. */
function counterValue({ value, version }: Seen): number | null {
  if (version === null) return 0
  return typeof value === 'number' ? value : null
}
