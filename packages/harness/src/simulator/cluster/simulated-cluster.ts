// A cluster of real nodes in a simulated world, with queries for an outside observer.
import type { NodeOptions, NodeSettings, NodeStatus } from '@quorate/node'
import { areServed, isServingLeader, type SlotMove } from '@quorate/protocol'
import type { ValueFileSizes } from '@quorate/storage'
import { groupsThatDiffer } from './convergence.ts'
import { SimulatedMachine } from './simulated-machine.ts'
import type { World } from './world.ts'

export interface ClusterOptions {
  readonly nodes: number
  readonly spares: number
  readonly shards: number
  readonly settings: Partial<NodeSettings>
  readonly maxBytes: number
  readonly memory?: number
  readonly turnMs?: number
  readonly valueFiles?: ValueFileSizes
  /** The shortest time of a sync on each node that has a slow disk, in ms. */
  readonly syncMsByNode?: Readonly<Record<string, number>> | undefined
  readonly requiresTokens?: boolean
  /** Whether clients without a token may change the cluster, as a restore does. */
  readonly allowAdmin?: boolean
  readonly programSlots?: readonly number[]
  readonly removed: NonNullable<NodeOptions['removed']>
  /** Whether nodes may restart at different addresses. */
  readonly relocations?: boolean
  /** Whether operators may add and remove shards. */
  readonly shardsChange?: boolean
  /** The machines that run another build, by name. Default: none. */
  readonly otherMachines?: ReadonlyMap<string, typeof SimulatedMachine>
}

export class SimulatedCluster {
  readonly machines: readonly SimulatedMachine[]
  readonly relocations: boolean
  readonly programSlots: readonly number[]
  readonly #world: World
  /** The number of shards with which the cluster was bootstrapped. */
  readonly initialShards: number
  readonly #shardsChange: boolean
  #hasFormed = false

  constructor(world: World, options: ClusterOptions) {
    this.#world = world
    this.initialShards = options.shards
    this.programSlots = options.programSlots ?? []
    this.relocations = options.relocations === true
    this.#shardsChange = options.shardsChange === true
    const all = nodeNames(options.nodes + options.spares)
    const bootstrap = all.slice(0, options.nodes)
    const hostOf = (name: string): string => this.machine(name).host
    this.machines = all.map(
      (name) =>
        new (options.otherMachines?.get(name) ?? SimulatedMachine)(name, world, {
          ...options,
          bootstrap,
          hostOf,
          syncMs: options.syncMsByNode?.[name],
        }),
    )
    world.machineAt = (host) => this.machines.find((machine) => machine.host === host)?.name ?? host
  }

  machine(name: string): SimulatedMachine {
    const found = this.machines.find((machine) => machine.name === name)
    if (found === undefined) throw new Error(`unknown machine ${name}`)
    return found
  }

  /** Returns all groups: the initial groups or, if shards can be added and removed, the groups that have a live replica on some node. */
  #groups(statuses: readonly NodeStatus[]): number[] {
    if (!this.#shardsChange || !this.#hasFormed)
      return Array.from({ length: this.initialShards + 1 }, (_, group) => group)
    const hosted = statuses.flatMap(({ shards }) => shards.filter(({ state }) => state === 'live'))
    return [...new Set(hosted.map(({ group }) => group))]
  }

  startNode(name: string): void {
    this.machine(name).start()
  }

  crashNode(name: string, { powerLoss }: { readonly powerLoss: boolean }): void {
    this.machine(name).crash(powerLoss)
  }

  restartNode(name: string): void {
    const machine = this.machine(name)
    if (!machine.running && !machine.refused) machine.start()
  }

  statuses(): NodeStatus[] {
    return this.machines.flatMap((machine) => machine.status() ?? [])
  }

  /** Returns whether every shard and the meta group have a leader that serves reads. */
  served(): boolean {
    const statuses = this.statuses()
    const groups = this.#groups(statuses)
    if (groups.length === 0 || !areServed(statuses, groups)) return false
    this.#hasFormed = true
    return true
  }

  /** Returns every group with a leader that serves it. */
  leaders(): { readonly group: number; readonly leader: string; readonly voters: readonly string[] }[] {
    return this.statuses().flatMap(({ id, shards }) =>
      shards.filter(isServingLeader).map(({ group, voters }) => ({ group, leader: id, voters })),
    )
  }

  /**
   * Returns whether every group would keep a majority without this machine. A group might not, for two reasons:
   * - With few nodes, the plan may shrink it to one replica.
   * - A wiped machine may get a new replica before its lost replica is replaced.
   */
  bearsLossOf(name: string): boolean {
    const led = new Map(this.leaders().map(({ group, voters }) => [group, voters]))
    const hosted = this.machine(name).status()?.shards ?? []
    return hosted.every(({ group, voters: known }) => {
      const voters = led.get(group) ?? known
      // Ignore voters whose name matches no machine. Such a voter was wiped, and the new node on its machine has taken over the machine's
      // name.
      const left = voters.filter((voter) => voter !== name && this.machines.some((one) => one.name === voter))
      return left.length * 2 > voters.length || !voters.includes(name)
    })
  }

  metaLeader(): SimulatedMachine | null {
    const found = this.leaders().find(({ group }) => group === 0)
    return found === undefined ? null : this.machine(found.leader)
  }

  /** Returns the open slot moves according to the meta group's leader or, if there is no leader, according to any node. */
  slotMoves(): readonly SlotMove[] {
    if (this.machines.every((machine) => machine.slotMoves().length === 0)) return []
    const leader = this.metaLeader()
    return leader === null
      ? (this.machines.map((machine) => machine.slotMoves()).find(({ length }) => length > 0) ?? [])
      : leader.slotMoves()
  }

  /** Returns the total number of slots that the shard leaders own. */
  slotsOwned(): number {
    const led = this.statuses().flatMap(({ shards }) => shards.filter(({ role }) => role === 'leader'))
    return led.reduce((sum, { slots }) => sum + slots, 0)
  }

  /** Returns whether every node is running, no membership change is open, and each group's replicas are in place and in sync. */
  converged(): boolean {
    const statuses = this.statuses()
    const refused = this.machines.filter((machine) => machine.refused).length
    if (statuses.length + refused < this.machines.length) return false
    const damaged = new Set(this.machines.filter((machine) => machine.damaged).map(({ name }) => name))
    // Ignore changes that target a damaged directory: it cannot keep a replica, although the meta group keeps trying to add its node.
    const broken = new Set(this.machines.filter((machine) => !machine.hasUsableDisk).map(({ name }) => name))
    const open = statuses.flatMap(({ changes }) => changes)
    if (open.some(({ target }) => !target.some((name) => broken.has(name)))) return false
    return groupsThatDiffer(statuses, this.#groups(statuses), { damaged, broken }).length === 0
  }

  /** Describes every node's state of every group in one line, for failure messages. */
  describe(): string {
    return this.statuses()
      .map(({ id, shards }) => {
        const groups = shards.map(
          ({ group, state, role, term, appliedIndex, commitIndex, firstIndex, lastIndex }) =>
            `${group}:${state === 'live' ? role : state}@${term} ${appliedIndex}/${commitIndex}/${firstIndex}..${lastIndex}`,
        )
        return `${id} (applied/commit/log) ${groups.join(', ')}`
      })
      .join('; ')
  }

  get world(): World {
    return this.#world
  }
}

export function nodeNames(count: number): string[] {
  return Array.from({ length: count }, (_, index) => `n${index + 1}`)
}
