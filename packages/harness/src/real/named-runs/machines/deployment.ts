// Three machines with one or two nodes each, started by the command line of docs/deploy/quorate@.service.
import { type Cache, connect } from '@quorate/client'
import type { ShardMap } from '@quorate/protocol'
import type { Command, Machine } from '../../../shared/lab/machine.ts'
import { waitFor } from '../../../shared/lab/wait-for.ts'
import { launcher } from '../../store/quorate-serve.ts'
import { unitCommand } from '../../store/quorate-systemd-unit.ts'

/** An unused port, declared only because the lab needs a port to assign the machine an address. The systemd unit chooses its own ports. */
export const PORTS: readonly string[] = ['any']
/** The first two digits of the systemd unit's ports. The instance name supplies the last two. */
const UNIT_PORTS = { client: 74, peer: 75, redis: 77, redisCluster: 78 }
/** The longest timeout that the client accepts. */
const ANSWER_MS_MAX = 60_000
const SPREAD_TIMEOUT_MS = 120_000

const addressOf = (machine: Machine): string => machine.address('any').listen.replace(/:\d+$/, '')

export class MachineDeployment {
  readonly machines: readonly Machine[]
  readonly shards: number
  /** The instance names of the systemd template unit on each machine. */
  readonly instances: readonly string[]

  constructor(machines: readonly Machine[], nodesEach: 1 | 2, shards: number) {
    this.machines = machines
    this.shards = shards
    this.instances = ['01', '02'].slice(0, nodesEach)
  }

  get pids(): number[] {
    return this.machines.flatMap(({ pids }) => pids)
  }

  /** Returns the address of the given port on each running node. */
  addresses(port: keyof typeof UNIT_PORTS = 'client'): string[] {
    return this.machines
      .filter(({ running }) => running)
      .flatMap((machine) =>
        this.instances.map((instance) => `${addressOf(machine)}:${UNIT_PORTS[port]}${instance}`),
      )
  }

  /**
   * Starts all nodes at once, and resolves with a client when the replicas are balanced across them. Throws if two replicas of a group are
   * ever on the same machine.
   */
  async start(): Promise<Cache> {
    for (const machine of this.machines) {
      const [first, beside] = this.instances.map((instance) => this.#command(machine, instance))
      if (first !== undefined) machine.install({ ...first, ...(beside && { beside }) })
      machine.start()
    }
    const cache = await connect(this.addresses(), { timeout: ANSWER_MS_MAX })
    try {
      if ((await waitFor(() => this.#isSpread(cache), SPREAD_TIMEOUT_MS)) === null)
        throw new Error(`replicas are not balanced: ${JSON.stringify(hostsIn(cache.shardMap()))}`)
      return cache
    } catch (error) {
      await cache.close()
      throw error
    }
  }

  #command(machine: Machine, instance: string): Command {
    const { words, environment } = unitCommand(instance, {
      MACHINE: machine.name,
      ADDRESS: addressOf(machine),
      QUORATE_BOOTSTRAP: this.machines
        .map((one) => `${one.name}-01=${addressOf(one)}:${UNIT_PORTS.peer}01`)
        .join(),
      // Needed because the harness sends its admin commands from another machine.
      QUORATE_ALLOW_ADMIN: 'true',
      QUORATE_SHARDS: String(this.shards),
    })
    const given = words.slice(1).map((word) => word.replace(/^\/var\/lib/, machine.disk.directory))
    return { program: process.execPath, arguments: [launcher, ...given], environment }
  }

  async #isSpread(cache: Cache): Promise<true | null> {
    const map = cache.shardMap()
    const shared = hostsIn(map).find((names) => new Set(names.map(machineIn)).size < names.length)
    if (shared !== undefined)
      throw new Error(`${shared.join(', ')} host the same group, but two of them are on one machine`)
    if (map.groups.length <= this.shards) return null
    const { nodes, underWay, next } = await cache.admin.view()
    const hosting = nodes.filter(({ replicas }) => replicas > 0).length
    const isDone =
      hosting === this.machines.length * this.instances.length && underWay.length + next.length === 0
    return (isDone && map.groups.every(({ change }) => change === null)) || null
  }
}

/** The node `n2-01` runs on the machine `n2`. */
const machineIn = (name: string): string => name.replace(/-\d+$/, '')

/** Returns the nodes of each group, starting with the meta group. For a group that is being moved, it returns the target nodes. */
const hostsIn = ({ groups, nodes }: ShardMap): string[][] =>
  groups.map(({ replicas, change }) =>
    replicas
      .filter(({ incarnation }) => change?.target.includes(incarnation) ?? true)
      .map(({ node }) => nodes.find(({ dirId }) => dirId === node)?.name ?? node),
  )
