// Manages the clients of a simulated run: starts the workloads that the seed selected, records their histories, and lets faults kill
// clients.
import { judgeHistory } from '../../shared/check/judge.ts'
import { type Violation, violationsOf } from '../../shared/check/violation.ts'
import {
  ClientGroup,
  type ClientKind,
  type ClientWorld,
  plainKind,
  type RunningClient,
} from '../../shared/workload/clients.ts'
import type { Operation } from '../../shared/history/history.ts'
import { NearCacheHosts } from '../../shared/workload/near-clients.ts'
import { isGeneratedKey } from '../../shared/history/plan.ts'
import type { BatchTally } from '../../shared/store/port-batches.ts'
import { ALL_KEYS_TOKEN, defaultTenant, FOREIGN_KEY, PREFIX_TOKEN } from '../../shared/workload/tenant.ts'
import {
  type Load,
  type RunContext,
  type Tally,
  tallyOf,
  type Workload,
  withEvictions,
  type WorkloadContext,
} from '../../shared/workload/workload.ts'
import { WorkloadCheck } from '../../shared/workload/workload-check.ts'
import type { InvariantMonitor } from './invariant-monitor.ts'
import { SeededRandom } from '../../shared/seeded-random.ts'
import { clockOf, createSimulatedClient, type SimulatedClient, SLOWDOWN } from './simulated-client.ts'
import type { SimulatedCluster } from '../cluster/simulated-cluster.ts'
import { SimulatedPorts } from './simulated-ports.ts'
import type { RunPlan } from './run-plan.ts'
import type { DrawnWorkload } from './swarm.ts'
import type { World } from '../cluster/world.ts'

/**
 * A pinned client (`isLoyal`) only talks to one node. Such clients are assigned round-robin to the first three nodes, because every cluster
 * has at least three.
 */
const PINNED_NODES = 3
/**
 * The mean gap between near cache reads of a key. A simulated key is written about once per second, so it is read many times between
 * writes.
 */
const BURST_GAP_MS = 40

export class ClientFleet {
  /** The client history of each workload, by workload name. */
  readonly histories: Map<string, Operation[]> = new Map()
  readonly #redisPorts: SimulatedPorts
  readonly #world: World
  readonly #cluster: SimulatedCluster
  readonly #invariants: InvariantMonitor
  readonly #near: NearCacheHosts | undefined
  readonly #groups: ClientGroup[] = []
  /** The client group of each killed client that has not been replaced yet. */
  readonly #awaitingReplacement: ClientGroup[] = []
  /** Keyed by workload name. */
  #loads: ReadonlyMap<string, Load> = new Map()
  /** Keyed by workload name. */
  readonly #checks = new Map<string, WorkloadCheck>()
  /** The violations found by each workload's `judge` once it has finished, by workload name. */
  readonly #verdicts = new Map<string, readonly Violation[]>()
  readonly #batches: BatchTally = {}
  #evictions: WorkloadContext['evictions']
  #largeProgramShare = 0
  #maxBytes = 0
  #hasOlderNodes = false
  #tenant = defaultTenant
  #workloads: readonly Workload[] = []
  /** The number of reads outside the prefixes of the token that the nodes have refused. */
  #refusals = 0
  #started: Promise<unknown> = Promise.resolve()
  #spawned = 0
  #spawnedPinned = 0

  constructor(world: World, cluster: SimulatedCluster, invariants: InvariantMonitor, hasNearCaches = false) {
    this.#world = world
    this.#cluster = cluster
    this.#invariants = invariants
    this.#redisPorts = new SimulatedPorts(world, cluster, { hasCpuLoad: true })
    this.#near = hasNearCaches ? new NearCacheHosts(BURST_GAP_MS) : undefined
  }

  get hosts(): NearCacheHosts['hosts'] {
    return this.#near?.hosts ?? new Set()
  }

  /** Starts the workloads without waiting for their clients to connect, so that faults also hit clients that are connecting. */
  start(
    mix: readonly DrawnWorkload[],
    evictions: WorkloadContext['evictions'],
    {
      largeProgramShare = 0,
      maxBytes = 0,
      tenant = defaultTenant,
    }: Partial<Pick<RunPlan, 'largeProgramShare' | 'maxBytes' | 'tenant'>> = {},
    hasOlderNodes = false,
  ): void {
    this.#hasOlderNodes = hasOlderNodes
    this.#tenant = tenant
    this.#workloads = mix.map(({ workload }) => workload)
    this.#largeProgramShare = largeProgramShare
    this.#maxBytes = maxBytes
    this.#evictions = evictions
    const starts = mix.map(async (drawn) => {
      const check = new WorkloadCheck(drawn.workload.name, this.#contextOf(drawn))
      this.#checks.set(check.name, check)
      return [check.name, await drawn.workload.start(check.context)] as const
    })
    this.#started = Promise.all(starts).then((loads) => (this.#loads = new Map(loads)))
  }

  async stop(): Promise<void> {
    await this.#started
    await Promise.all([...this.#loads.values()].map((load) => load.stop()))
  }

  async recover(): Promise<void> {
    await Promise.all([...this.#loads.values()].map(async (load) => load.recover?.()))
  }

  /** Runs each workload's final reads and checks. */
  async judge(): Promise<void> {
    await Promise.all(
      this.#workloads.map(async (workload) => {
        const load = this.#loads.get(workload.name)
        const verdict = load && (await this.#checks.get(workload.name)?.judge(load))
        if (verdict !== undefined)
          this.#verdicts.set(workload.name, [...verdict, ...(await this.#checkToken(workload))])
      }),
    )
  }

  /** Shows that the clients of the workload are limited to their prefixes. The run would otherwise pass without testing the token. */
  async #checkToken(workload: Workload): Promise<Violation[]> {
    if (this.#tokenOf(workload) !== PREFIX_TOKEN) return []
    const client = await this.#spawn(workload, workload.name, { isLoyal: false, isNear: false }).connect()
    const read = await client?.execute({ f: 'get', key: FOREIGN_KEY, argument: null, expectedVersion: null })
    await client?.close()
    if (read?.error !== 'NOT_ALLOWED')
      return [
        violationsOf(workload.name)(
          `a read outside the token's prefixes ended with ${read?.error ?? read?.type}`,
        ),
      ]
    this.#refusals += 1
    return []
  }

  #tokenOf({ simulated }: Workload, needsAllKeys = false): string | undefined {
    if (!this.#tenant.hasPrefixToken) return undefined
    return needsAllKeys || simulated?.keyPrefixes === undefined ? ALL_KEYS_TOKEN : PREFIX_TOKEN
  }

  /**
   * Returns the violations of all workloads. If the cluster does not answer a workload's final reads, `judge` produces no verdict. The
   * workload's history is then checked without the final reads, because it may show why the cluster broke.
   */
  violations(): Violation[] {
    return [...this.histories].flatMap(
      ([name, history]) => this.#verdicts.get(name) ?? this.#judgeKeys(history),
    )
  }

  /** Returns the workloads whose answers have all passed the linearizability check. */
  linearizable(): string[] {
    return [...this.#checks.values()].filter((check) => check.isLinearizable()).map(({ name }) => name)
  }

  #judgeKeys(history: readonly Operation[]): Violation[] {
    const planned = history.filter(({ key }) => isGeneratedKey(key))
    return judgeHistory(withEvictions(planned, { evictions: this.#evictions }))
  }

  /** False while the workloads wait for an upgrade or write their first keys. Until then they lack nothing. */
  get hasStarted(): boolean {
    return this.#loads.size > 0
  }

  /** Returns a violation for each behaviour that a workload was required to exercise but did not. */
  lacks(): Violation[] {
    const findings = [...this.#loads.values()].flatMap(
      (load) => load.lacks?.({ faults: [], leaders: [] }) ?? [],
    )
    return findings.map(({ by, message }) => ({ checker: by, message, operations: [] }))
  }

  tally(): Tally {
    const refusals = this.#refusals > 0 && { 'reads refused to a prefix token': this.#refusals }
    return { ...tallyOf(this.#loads.values()), ...this.#batches, ...refusals }
  }

  /**
   * Picks a client to kill, or returns null if there is no candidate. The last client of each group is spared, so that the load continues.
   */
  pickVictim(random: SeededRandom): string | null {
    // Skip pinned clients: most are waiting for a leader that they cannot reach, so they have no request in flight to lose.
    const groups = this.#groups.filter(({ options, running }) => !options.isLoyal && running.size > 1)
    const living = groups.flatMap(({ running }) => [...running])
    if (living.length === 0) return null
    // Prefer a client with an operation in flight, because killing an idle client loses nothing.
    const waiting = living.filter(hasWork)
    return random.pick(waiting.length > 0 ? waiting : living).process.name
  }

  /** Kills a client, and returns whether it had an operation in flight. Returns null if no such client is running. */
  crash(name: string): { readonly hadWork: boolean } | null {
    for (const group of this.#groups) {
      const client = [...group.running].find(({ process }) => process.name === name)
      if (client === undefined) continue
      const hadWork = hasWork(client)
      group.crash(client)
      this.#awaitingReplacement.push(group)
      return { hadWork }
    }
    return null
  }

  /** Starts a replacement for a client that `crash` has killed. */
  startOne(): void {
    this.#awaitingReplacement.shift()?.startOne()
  }

  #contextOf({ workload, clients }: DrawnWorkload): RunContext {
    const world = this.#world
    const history: Operation[] = []
    this.histories.set(workload.name, history)
    const clientWorld: ClientWorld = {
      spawn: (name, kind) => this.#spawn(workload, name, kind),
      tenant: this.#tenant,
      near: this.#near,
      largeProgramShare: this.#largeProgramShare,
      record: (operation) => {
        history.push(operation)
        if (operation.inPage !== true) this.#answered(operation)
      },
      failed: (error) => world.failWith(`a step of ${workload.name} failed`, error),
    }
    return {
      clients,
      clock: clockOf(world.process, world),
      random: new SeededRandom(world.seed, `workload/${workload.name}`),
      slowdown: SLOWDOWN,
      keepsTime: false,
      plainPorts: this.#redisPorts,
      redisPorts: this.#redisPorts,
      tenant: this.#tenant,
      evictions: this.#evictions,
      applied: this.#invariants.applied,
      commandLog: this.#invariants.commandLog,
      maxBytes: this.#maxBytes,
      hasOlderNodes: this.#hasOlderNodes,
      hasLargePrograms: this.#largeProgramShare > 0,
      repeat: (name, step, options) => {
        const group = new ClientGroup(clientWorld, name, step, { count: clients, ...options })
        this.#groups.push(group)
        return group.start()
      },
      connect: async () => {
        const client = await this.#spawn(workload, workload.name, plainKind).connect()
        if (client === null) throw new Error(`a client of ${workload.name} could not connect to any node`)
        return client
      },
    }
  }

  /**
   * Clients are named `c1`, `c2`, ... regardless of workload, because the simulated network and the durability checker rely on that
   * pattern.
   */
  #spawn(workload: Workload, role: string, kind: ClientKind): SimulatedClient {
    const { isLoyal, isNear } = kind
    this.#spawned += 1
    const pinnedNode = isLoyal
      ? this.#cluster.machines[this.#spawnedPinned++ % PINNED_NODES]?.name
      : undefined
    const name = pinnedNode === undefined ? `c${this.#spawned}` : `c${this.#spawned}-at-${pinnedNode}`
    this.#world.note(name, `is ${role}${isNear ? ', with a near cache' : ''}`)
    return createSimulatedClient(name, this.#world, this.#cluster, pinnedNode, {
      ...kind,
      batches: this.#batches,
      token: this.#tokenOf(workload, kind.needsAllKeys),
    })
  }

  #answered(operation: Operation): void {
    const { process, type, f, key, argument, seen, error } = operation
    const world = this.#world
    this.#invariants.answered(operation)
    world.trace.text(
      world.time.nowMs,
      process,
      `${type} ${f} ${key} ${String(argument)} ${String(seen?.value)}`,
    )
    if (type !== 'ok') world.note(process, `${type} ${f} ${key} ${error ?? ''}`)
  }
}

const hasWork = ({ calls }: RunningClient): boolean => calls.size > 0
