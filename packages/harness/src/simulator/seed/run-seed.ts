// Runs one seed through its phases: plan, boot, load and faults, healing, final reads, and verdict. The same seed always gives the same
// trace.
import { releasedMemory } from '@quorate/protocol'
import { Evictions } from '../../shared/check/evictions.ts'
import { checkFloor, checkLargeProgramFloor, checkNearFloor, floorFor } from '../../shared/check/floor.ts'
import { checkLogClock } from '../../shared/check/log-clock.ts'
import { checkShardOrder } from '../../shared/check/shard-order.ts'
import type { Violation } from '../../shared/check/violation.ts'
import type { ScheduledFault } from '../../shared/nemesis/schedule.ts'
import { combined } from '../../shared/workload/combined.ts'
import {
  countHistory,
  countRelaxed,
  type HistoryCounts,
  type Operation,
  type RelaxedCounts,
} from '../../shared/history/history.ts'
import { isGeneratedKey } from '../../shared/history/plan.ts'
import type { Tally } from '../../shared/workload/workload.ts'
import { InvariantMonitor } from './invariant-monitor.ts'
import { ClientFleet } from './client-fleet.ts'
import type { CrashPointCounts } from '../cluster/crash-points.ts'
import { ageDirectories } from '../cluster/age-directories.ts'
import { type AgedCounter, observeCrossings } from '../cluster/crossings.ts'
import { installGuards, replace } from '../cluster/guards.ts'
import { poison } from '../../shared/poison.ts'
import { Growth } from './growth.ts'
import { Nemesis } from './nemesis.ts'
import type { ObservedMessage } from '../cluster/observed-message.ts'
import type { OtherBuild } from '../cluster/other-build.ts'
import { SeededRandom } from '../../shared/seeded-random.ts'
import { waitForPlan, waitForConvergence, heal, outliveStoredReplies, waitForSlotMoves } from './recovery.ts'
import { nodeNames, SimulatedCluster } from '../cluster/simulated-cluster.ts'
import { wallMsAt } from '../cluster/simulated-process.ts'
import type { RunPlan, RunOverrides } from './run-plan.ts'
import { drawWorkloads, EXTENDED_MS, hasOwnLoad, planRun } from './swarm.ts'
import { isDemandedBetweenRegions } from './geography.ts'
import { isFinalized, startingAfterRaise } from './upgrade.ts'
import { longKeys } from '../../shared/workload/long-keys.ts'
import { setUpTenant } from './tenant-setup.ts'
import { Trace, type TraceLine } from '../cluster/trace.ts'
import { VirtualOperator } from '../cluster/virtual-operator.ts'
import { World } from '../cluster/world.ts'

const BOOT_BUDGET_MS = 30_000
/** How long the load continues after the cluster has been healed. */
const HEALED_LOAD_MS = 3_000
/** The time that clients get to create data before the first fault. Runs without `combined` need it because they are short. */
const WARM_UP_MS = 400
const EXTENSION_STEP_MS = 500
/** Every operation ends by its deadline, so a client that takes longer than this to stop is hung. */
const STOP_BUDGET_MS = 15_000
const GROWTH_BUDGET_MS = 180_000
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
  /** How many expired entries the cluster removed. */
  readonly expiries: number
  /** The number of key observations from scans, including keys that a scan showed to be absent. */
  readonly scanned: number
  /** How many operations of each workload were answered. */
  readonly workloads: Readonly<Record<string, number>>
  /** The workloads whose answers have all passed the linearizability check. */
  readonly linearizable: readonly string[]
  /** Additional counters that the workloads report. */
  readonly tally: Tally
  readonly relaxed: RelaxedCounts
  /** A lower bound on the number of answers that waited at the invalidation barrier for near caches. */
  readonly barrierWaits: number
  readonly faults: Readonly<Record<string, number>>
  readonly hashesCompared: number
  /** The number of acknowledged writes that were checked against the disks. */
  readonly durableJudged: number
  /** The number of times that a slot with workload keys moved to another shard. */
  readonly slotsMoved: number
  /** The number of leaders that died at each step of a slot move. */
  readonly crashPoints: CrashPointCounts
  /** The counters that crossed the boundary of `plan.age` during the load under faults. */
  readonly crossed: readonly AgedCounter[]
  /** When the load started, in ms. Times in the schedule are relative to that moment. */
  readonly loadFromMs: number
  readonly schedule: readonly ScheduledFault[]
  /** The single-key client operations and the evictions of those keys. Empty if the run has no violations. */
  readonly history: readonly Operation[]
}

export interface RunOptions extends RunOverrides {
  /** Receives every human-readable trace line of the run. */
  readonly sink?: ((line: TraceLine) => void) | undefined
  /**
   * Receives every election, replication and snapshot message between nodes. Setting it slows a run down, but does not change its result.
   */
  readonly message?: ((message: ObservedMessage) => void) | undefined
  /**
   * The exact faults to inject instead of faults drawn from the seed. Such a run is exempt from the checks for a minimum amount of work.
   */
  readonly schedule?: readonly ScheduledFault[] | undefined
  /** If set, one or two of the first three nodes run this build. */
  readonly otherBuild?: OtherBuild | undefined
}

/** Runs a seed with the determinism guards installed. It never rejects, because every failure is reported as a violation. */
export async function runSeed(seed: number, options: RunOptions = {}): Promise<SeedResult> {
  const world = new World(seed, new Trace(options.sink), (host) => host.startsWith('n'))
  const cpuBefore = process.cpuUsage()
  const removeGuards = installGuards((error) => world.fail(error.stack ?? error.message))
  const stopPoisoning = replace(releasedMemory, 'poison', poison)
  const onRejection = (error: unknown): void => world.failWith('unhandled rejection', error)
  process.on('unhandledRejection', onRejection)
  const workloads = [...(options.workloads ?? []), ...(options.upgrade === true ? [longKeys] : [])]
  const run = new SeedRun(world, { ...options, workloads })
  try {
    await run.execute()
  } catch (error) {
    world.failWith('the run was aborted', error)
  } finally {
    process.off('unhandledRejection', onRejection)
    stopPoisoning()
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
  readonly #growth: Growth | null
  /** Violations for behaviour that the run was required to exercise but did not. */
  readonly #coverageViolations: Violation[] = []
  #loadFromMs = 0
  #crossed: readonly AgedCounter[] = []

  constructor(world: World, options: RunOptions) {
    const { schedule, message } = options
    const plan = planRun(world.seed, options)
    this.#world = world
    this.#options = options
    this.#plan = plan
    world.linkDelays = plan.geography?.linkDelays ?? null
    this.#evictions = new Evictions(() => world.time.nowMs)
    this.#cluster = new SimulatedCluster(world, {
      ...plan,
      syncMsByNode: plan.geography?.syncMs,
      removed: this.#evictions.reported,
      otherMachines: drawOtherMachines(world, options.otherBuild),
      relocations: plan.faults.includes('move') || schedule?.some(({ kind }) => kind === 'move') === true,
      shardsChange: plan.slotPauseMsMean !== undefined,
      requiresTokens: plan.tenant?.hasPrefixToken === true,
    })
    this.#invariants = new InvariantMonitor(world, this.#cluster, plan, this.#evictions, message)
    this.#clients = new ClientFleet(
      world,
      this.#cluster,
      this.#invariants,
      plan.clientFaultPauseMsMean !== undefined,
    )
    this.#nemesis = new Nemesis({ world, cluster: this.#cluster, clients: this.#clients }, plan, schedule)
    this.#growth = options.grow === true ? new Growth(this.#cluster, plan) : null
  }

  async execute(): Promise<void> {
    const [world, cluster, plan, clients] = [this.#world, this.#cluster, this.#plan, this.#clients]
    world.note('world', `plan ${JSON.stringify(plan)}`)
    const initial = this.#growth === null ? cluster.machines : cluster.machines.slice(0, plan.nodes)
    for (const { name } of initial) cluster.startNode(name)
    this.#invariants.start()
    if (!(await world.until(() => cluster.served(), BOOT_BUDGET_MS)))
      return world.fail(`the cluster did not form: ${cluster.describe()}`)
    if (plan.age !== undefined) {
      await ageDirectories(cluster, plan.age)
      world.age = plan.age
      for (const { name } of cluster.machines) cluster.startNode(name)
      if (!(await world.until(() => cluster.served(), BOOT_BUDGET_MS)))
        return world.fail(`the old cluster did not start: ${cluster.describe()}`)
    }
    world.note('world', 'served')

    const evictions = plan.maxBytes > 0 ? this.#evictions.operations : undefined
    const mix = drawWorkloads(world.seed, plan, this.#options)
    const changes = mix.map(({ workload }) => workload.simulated?.planChange)
    for (const change of changes) {
      if (change !== undefined)
        await this.#within(
          BOOT_BUDGET_MS,
          'the change of the plan',
          new VirtualOperator(cluster).insist(change),
        )
    }
    if (plan.tenant !== undefined) {
      const keyPrefixes = mix.flatMap(({ workload }) => workload.simulated?.keyPrefixes ?? [])
      await this.#within(BOOT_BUDGET_MS, 'the tokens', setUpTenant(cluster, plan.tenant, keyPrefixes))
    }
    if (this.#growth !== null)
      await this.#within(BOOT_BUDGET_MS, 'filling the shards', this.#growth.fillShards())
    const { raiseAtMs } = plan
    clients.start(
      raiseAtMs === undefined ? mix : startingAfterRaise(mix, cluster, raiseAtMs),
      evictions,
      plan,
      raiseAtMs !== undefined || this.#options.otherBuild !== undefined,
    )
    if (hasOwnLoad(plan)) await world.pass(WARM_UP_MS)
    this.#loadFromMs = world.time.nowMs
    world.conditions.profile = plan.climate
    if (plan.age === undefined) await this.#injectFaults()
    else this.#crossed = await observeCrossings(cluster, plan.age, () => this.#injectFaults())
    await heal(cluster, plan)
    if (this.#needsHealedLoad()) await world.pass(HEALED_LOAD_MS)
    await this.#within(STOP_BUDGET_MS, 'the last operations of the clients', clients.stop())

    if (plan.operatorPauseMsMean !== undefined || this.#growth !== null) await waitForPlan(cluster, plan)
    if (plan.slotPauseMsMean !== undefined) await waitForSlotMoves(cluster)
    await this.#within(FINAL_READS_BUDGET_MS, 'the calls after the faults', clients.recover())
    if (plan.largeProgramShare !== undefined) await outliveStoredReplies(cluster)
    await this.#within(FINAL_READS_BUDGET_MS, 'the final reads', clients.judge())
    await waitForConvergence(cluster)
    const tolerated = this.#evictions.operations.filter(({ key }) =>
      mix.some(({ workload }) => workload.simulated?.toleratesEviction?.(key)),
    )
    this.#evictions.checkKeys([...clients.histories.values(), tolerated].flat())
    this.#invariants.checkAtEnd()
    if (this.#options.schedule === undefined)
      this.#coverageViolations.push(...this.#checkFloor(), ...this.#checkWorkloadFloors())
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
      expiries: this.#evictions.expiries,
      scanned: seen.length - called.length,
      workloads: Object.fromEntries(histories.map(([name, history]) => [name, countAnswered(history)])),
      linearizable: this.#clients.linearizable(),
      tally: {
        ...this.#clients.tally(),
        ...this.#invariants.programs.tally,
        ...this.#largeTally(),
        ...this.#upgradeTally(),
        ...this.#valueFileTally(),
        ...this.#climateTally(),
        ...this.#growth?.tally,
      },
      relaxed: countRelaxed(called),
      barrierWaits: this.#invariants.barrierWaits.total,
      faults: Object.fromEntries(this.#nemesis.counts),
      hashesCompared,
      durableJudged,
      slotsMoved,
      crashPoints: this.#invariants.crashPoints,
      crossed: this.#crossed,
      loadFromMs: this.#loadFromMs,
      schedule: this.#nemesis.schedule,
      history: violations.length === 0 ? [] : checkableIn(all, violations),
    }
  }

  async #injectFaults(): Promise<void> {
    const { durationMs } = this.#plan
    this.#nemesis.start()
    const growing = this.#growth?.growAndShrink()
    await this.#world.pass(durationMs)
    for (let ms = durationMs; ms < EXTENDED_MS && !this.#hasDoneEnough(); ms += EXTENSION_STEP_MS)
      await this.#world.pass(EXTENSION_STEP_MS)
    await this.#nemesis.stop()
    if (growing !== undefined) await this.#within(GROWTH_BUDGET_MS, 'the joins and drains', growing)
  }

  /**
   * Advances virtual time until `work` completes. If it fails or times out, a violation is recorded and the run continues, to find more.
   */
  #within(budgetMs: number, what: string, work: Promise<void>): Promise<void> {
    return this.#world.time.until(work, budgetMs).catch((error: unknown) => this.#world.failWith(what, error))
  }

  #needsHealedLoad(): boolean {
    // With `grow`, the load has already continued until the end of the drains.
    if (this.#growth !== null) return false
    // The final writes of workloads with programs already show that the cluster has healed.
    if (this.#plan.programSlots !== undefined) return this.#checkWorkloadFloors().length > 0
    // The other loads without `combined` are expensive, so they continue only if faults have kept them from their minimum.
    return !hasOwnLoad(this.#plan) || !this.#hasDoneEnough()
  }

  /** A fault counts once it is healed. In a short run, all faults may miss, or one may keep the cluster down throughout. */
  #hasDoneEnough(): boolean {
    const shortfalls = [
      ...this.#checkWorkloadFloors(),
      ...this.#checkNearFloor(),
      ...this.#checkLargeProgramFloor(),
    ]
    const { requestedFaults = [] } = this.#plan
    const hasRequestedFaults = requestedFaults.every((kind) =>
      this.#nemesis.schedule.some((fault) => fault.kind === kind),
    )
    return (
      this.#clients.hasStarted && this.#nemesis.total > 0 && hasRequestedFaults && shortfalls.length === 0
    )
  }

  #duringPartialApply(what: 'turns' | 'crashes'): number {
    return this.#cluster.machines.reduce((sum, { duringPartialApply }) => sum + duringPartialApply[what], 0)
  }

  #largeTally(): Tally {
    if (this.#plan.largeProgramShare === undefined) return {}
    return {
      'turns during partial apply': this.#duringPartialApply('turns'),
      'crashes during partial apply': this.#duringPartialApply('crashes'),
    }
  }

  #valueFileTally(): Tally {
    if (this.#plan.valueFiles === undefined) return {}
    const total = (what: 'written' | 'removed'): number =>
      this.#cluster.machines.reduce((sum, { valueFiles }) => sum + valueFiles[what], 0)
    return { 'value files written': total('written'), 'value files removed': total('removed') }
  }

  #upgradeTally(): Tally {
    if (this.#plan.raiseAtMs === undefined) return {}
    return {
      'directories refused': this.#cluster.machines.reduce((sum, one) => sum + one.formatRefusals, 0),
      // This is no floor, because faults may keep the level from rising until the load has ended.
      'long keys logged': this.#invariants.levels.longKeySyncs,
      'upgrades finalized': Number(isFinalized(this.#cluster)),
    }
  }

  #climateTally(): Tally {
    const { loss, duplication } = this.#plan.climate
    return loss + duplication === 0
      ? {}
      : { 'frames lost or duplicated': this.#world.conditions.lostOrDuplicated }
  }

  #checkLargeProgramFloor(): Violation[] {
    return this.#plan.largeProgramShare === undefined
      ? []
      : checkLargeProgramFloor(this.#duringPartialApply('turns'))
  }

  /** Between regions, a lease can end before its heartbeat is answered, so near caches serve little and need not reach their minimum. */
  get #spansRegions(): boolean {
    return this.#plan.geography?.kind === 'regions'
  }

  #checkWorkloadFloors(): readonly Violation[] {
    const lacks = this.#clients.lacks()
    return this.#spansRegions ? lacks.filter(isDemandedBetweenRegions) : lacks
  }

  #checkNearFloor(): Violation[] {
    if (this.#options.near !== true || this.#spansRegions) return []
    const reads = countRelaxed([...this.#clients.histories.values()].flat())
    return checkNearFloor(
      reads,
      this.#invariants.barrierWaits.total,
      this.#plan.largeProgramShare !== undefined,
    )
  }

  #checkFloor(): Violation[] {
    const { histories } = this.#clients
    const size = {
      simulatedSeconds: this.#world.time.nowMs / 1000,
      // Only count operations of the `combined` workload that reached a node, so that optional workloads and near cache hits cannot mask a
      // low count.
      completedOperations: countAnswered(
        (histories.get(combined.name) ?? [...histories.values()].flat()).filter(
          ({ isFromMemory }) => isFromMemory !== true,
        ),
      ),
      effectiveFaults: this.#nemesis.total,
      comparedStates: this.#invariants.compared.hashes,
      durableWrites: this.#invariants.compared.durable,
    }
    const floor = floorFor(this.#plan.durationMs / 1_000)
    // Only `combined` is sure to write values that can be recognized on the disks.
    return [
      ...checkFloor(size, histories.has(combined.name) ? floor : { ...floor, durableWrites: 0 }),
      ...this.#checkNearFloor(),
      ...this.#checkLargeProgramFloor(),
    ]
  }
}

function drawOtherMachines(world: World, build: OtherBuild | undefined): Map<string, OtherBuild['Machine']> {
  if (build === undefined) return new Map()
  const random = new SeededRandom(world.seed, 'other-build')
  const names = random.shuffle(nodeNames(3)).slice(0, random.wholeBetween(1, 2))
  for (const name of names) world.note(name, 'runs the other build')
  return new Map(names.map((name) => [name, build.Machine]))
}

/** Excludes the synthetic reads that are derived from a scan page, because they are not separate client calls. */
const isCalled = ({ inPage }: Operation): boolean => inPage !== true

const countAnswered = (history: readonly Operation[]): number => countHistory(history.filter(isCalled)).ok

/** Selects the keys whose histories have all their writes: the generated keys, and any key that a judge found not to be linearizable. */
function checkableIn(history: readonly Operation[], violations: readonly Violation[]): Operation[] {
  const refuting = violations.filter(({ refutesLinearizability }) => refutesLinearizability === true)
  const refuted = new Set(refuting.map(({ operations }) => operations[0]?.key))
  return history.filter(({ key }) => isGeneratedKey(key) || refuted.has(key))
}
