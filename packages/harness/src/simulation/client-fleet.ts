// The clients of a simulated run: starts the workloads that the seed has drawn, records what their clients see, and lets faults
// kill a client.
import { judgeHistory } from '../check/judge.ts'
import type { Violation } from '../check/violation.ts'
import {
  ClientGroup,
  type ClientKind,
  type ClientWorld,
  plainKind,
  type RunningClient,
} from '../workload/clients.ts'
import type { Operation } from '../workload/history.ts'
import { NearCacheHosts } from '../workload/near-clients.ts'
import { isGeneratedKey } from '../workload/plan.ts'
import { type Load, type Tally, tallyOf, withEvictions, type WorkloadContext } from '../workload/workload.ts'
import type { InvariantMonitor } from './invariant-monitor.ts'
import { SeededRandom } from './seeded-random.ts'
import { clockOf, createSimulatedClient, type SimulatedClient, SLOWDOWN } from './simulated-client.ts'
import type { SimulatedCluster } from './simulated-cluster.ts'
import type { DrawnWorkload } from './swarm.ts'
import type { World } from './world.ts'

/** Loyal clients take these nodes in turns: every cluster has them. */
const PINNED_NODES = 3
/** A simulated key is written about once a second. */
const BURST_GAP_MS = 40

export class ClientFleet {
  /** What the clients of each workload have seen, by its name. */
  readonly histories: Map<string, Operation[]> = new Map()
  readonly #world: World
  readonly #cluster: SimulatedCluster
  readonly #invariants: InvariantMonitor
  readonly #near: NearCacheHosts | undefined
  readonly #groups: ClientGroup[] = []
  /** The group of each client that a fault has killed, and that was not replaced yet. */
  readonly #awaitingReplacement: ClientGroup[] = []
  /** By the name of the workload. */
  #loads: ReadonlyMap<string, Load> = new Map()
  /** What each judge that has ended has found, by the name of its workload. */
  readonly #verdicts = new Map<string, readonly Violation[]>()
  #evictions: WorkloadContext['evictions']
  #started: Promise<unknown> = Promise.resolve()
  #spawned = 0
  #spawnedPinned = 0

  constructor(world: World, cluster: SimulatedCluster, invariants: InvariantMonitor, hasNearCaches = false) {
    this.#world = world
    this.#cluster = cluster
    this.#invariants = invariants
    this.#near = hasNearCaches ? new NearCacheHosts(BURST_GAP_MS) : undefined
  }

  get hosts(): NearCacheHosts['hosts'] {
    return this.#near?.hosts ?? new Set()
  }

  /** Does not wait until clients are connected, so that faults also meet those that connect. */
  start(mix: readonly DrawnWorkload[], evictions: WorkloadContext['evictions']): void {
    this.#evictions = evictions
    const starts = mix.map(
      async (drawn) => [drawn.workload.name, await drawn.workload.start(this.#contextOf(drawn))] as const,
    )
    this.#started = Promise.all(starts).then((loads) => (this.#loads = new Map(loads)))
  }

  async stop(): Promise<void> {
    await this.#started
    await Promise.all([...this.#loads.values()].map((load) => load.stop()))
  }

  /** Lets each workload make its last reads, and judge. */
  async judge(): Promise<void> {
    await Promise.all(
      [...this.#loads].map(async ([name, load]) => this.#verdicts.set(name, await load.judge())),
    )
  }

  /**
   * Returns what the judges have found. A judge fails or hangs if the cluster does not answer its last reads. What clients saw of
   * single keys is then judged without these reads, as it may show why the cluster broke.
   */
  violations(): Violation[] {
    return [...this.histories].flatMap(
      ([name, history]) => this.#verdicts.get(name) ?? this.#judgeKeys(history),
    )
  }

  #judgeKeys(history: readonly Operation[]): Violation[] {
    const planned = history.filter(({ key }) => isGeneratedKey(key))
    return judgeHistory(withEvictions(planned, { evictions: this.#evictions }))
  }

  /** Returns what the workloads had to show, and did not. */
  lacks(): Violation[] {
    const findings = [...this.#loads.values()].flatMap(
      (load) => load.lacks?.({ faults: [], leaders: [] }) ?? [],
    )
    return findings.map(({ by, message }) => ({ checker: by, message, operations: [] }))
  }

  tally(): Tally {
    return tallyOf(this.#loads.values())
  }

  /** Returns the name of a client that may die; null if there is none to spare: one of each group stays, so that there is load. */
  pickVictim(random: SeededRandom): string | null {
    // Most loyal clients wait for a leader that they cannot reach, and have sent nothing that could be lost.
    const groups = this.#groups.filter(({ options, running }) => !options.isLoyal && running.size > 1)
    const living = groups.flatMap(({ running }) => [...running])
    if (living.length === 0) return null
    // Prefers a client that waits for an answer, as the others lose nothing.
    const waiting = living.filter(hasWork)
    return random.pick(waiting.length > 0 ? waiting : living).process.name
  }

  /** Kills a client; returns whether it had an operation under way. Null if no such client lives. */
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

  /** Starts a client in the place of one that `crash` has killed. */
  startOne(): void {
    this.#awaitingReplacement.shift()?.startOne()
  }

  #contextOf({ workload, clients }: DrawnWorkload): WorkloadContext {
    const world = this.#world
    const history: Operation[] = []
    this.histories.set(workload.name, history)
    const clientWorld: ClientWorld = {
      spawn: (name, kind) => this.#spawn(name, kind),
      near: this.#near,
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
      evictions: this.#evictions,
      repeat: (name, step, options) => {
        const group = new ClientGroup(clientWorld, name, step, { count: clients, ...options })
        this.#groups.push(group)
        return group.start()
      },
      connect: async () => {
        const client = await this.#spawn(workload.name, plainKind).connect()
        if (client === null) throw new Error(`a client of ${workload.name} could not connect to any node`)
        return client
      },
    }
  }

  /** Clients are `c1`, `c2`, ... whatever their workload, as the network and the check of the disks know them by such names. */
  #spawn(role: string, kind: ClientKind): SimulatedClient {
    const { isLoyal, isNear } = kind
    this.#spawned += 1
    const pinnedNode = isLoyal
      ? this.#cluster.machines[this.#spawnedPinned++ % PINNED_NODES]?.name
      : undefined
    const name = pinnedNode === undefined ? `c${this.#spawned}` : `c${this.#spawned}-at-${pinnedNode}`
    this.#world.note(name, `is ${role}${isNear ? ', with a near cache' : ''}`)
    return createSimulatedClient(name, this.#world, this.#cluster, pinnedNode, kind)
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
