// One machine of a simulated cluster: disks that outlive crashes, and at most one living node process.
import {
  createNode,
  type NodeMeasures,
  type NodeOptions,
  type NodeSettings,
  type NodeStatus,
  type QuorateNode,
  type SlotOwner,
} from '@quorate/node'
import type { PubSubClient, PubSubListener, Operation, OperationAnswer, SlotMove } from '@quorate/protocol'
import { type BoundaryHook, createMemoryDisk, type MemoryDisk, type Timers } from '@quorate/runtime'
import { createMemoryStateWorld, type MemoryStateWorld } from '@quorate/storage'
import { createProcessNetwork } from './process-network.ts'
import { SeededRandom } from './seeded-random.ts'
import { simulatedCpuUsage } from './simulated-cpu-usage.ts'
import { SimulatedProcess } from './simulated-process.ts'
import type { World } from './world.ts'

const CLIENT_PORT = 7400
const PEER_PORT = 7500
const DATA_DIRECTORY = '/data'
const STATE_DIRECTORY = `${DATA_DIRECTORY}/state`
const LOG_DIRECTORY = `${DATA_DIRECTORY}/log/`
const SYNC_LATENCY_MS = [0.2, 2] as const
const STORE_LATENCY_MS = { minMs: 0.05, maxMs: 1 }
/**
 * The least that a shard of a bounded cluster may keep, however few slots it has. As the product's 12 MiB do for the largest section, it
 * leaves room for one write of a workload.
 */
const SHARD_BYTES_MIN = 350
/** A supervisor starts a halted node again within this time. */
const SUPERVISOR_MS_MAX = 2_000

/** What a node says when it halts or refuses to start because its disk failed or is full. Only faults of a run cause that. */
const diskHalt = /injected EIO|EIO: the write was made to fail|no space for/
/** What a node says of a damaged directory, or of an old copy, perhaps of a node that was removed since. */
const damageHalt = /REMOVED|DAMAGED|NEWER_FORMAT|WRONG_IDS|damaged|checksum|old copy|corrupt/i

/** What a node says that operators have removed from the cluster. */
const removalHalt = /\[REMOVED\]/

/** A node that was heard of within this time is alive, and the link to it is open. */
const RECENT_CONTACT_MS = 200

/** A data directory as it was when its node was down. */
export interface DirectoryCopy {
  readonly disk: MemoryDisk
  readonly rows: ReturnType<MemoryStateWorld['rows']>
}

export interface MachineOptions {
  /** Names of the nodes that form the cluster. */
  readonly bootstrap: readonly string[]
  /** Returns the place where the machine of that name is now. */
  readonly hostOf: (name: string) => string
  readonly shards: number
  readonly settings: Partial<NodeSettings>
  readonly maxBytes: number
  readonly removed: NonNullable<NodeOptions['removed']>
}

export function clientAddressOf(host: string): string {
  return `${host}:${CLIENT_PORT}`
}

export class SimulatedMachine {
  readonly name: string
  /** The place at which the machine's next start listens. Its first place has the machine's own name. */
  host: string
  /** Called before every operation of the disk takes effect. */
  readonly hooks: Set<BoundaryHook> = new Set()
  /** Lives that ended because of the disk. */
  readonly haltsByDisk: Set<SimulatedProcess> = new Set()
  /** Its directory has flipped bits, was emptied, or was replaced by an old copy. */
  damaged = false
  /** The node will not start again, as it does not trust its directory. */
  refused = false
  /** The longest that a sync could take so far by a fault, ms. */
  slowestSyncMs = 0
  #syncs = 0
  #wiped = false
  readonly #world: World
  readonly #options: MachineOptions
  readonly #random: SeededRandom
  readonly #timers: Timers
  #disk: MemoryDisk
  #states: MemoryStateWorld
  /** How many directories this machine began empty. */
  #directories = 0
  #process: SimulatedProcess
  #started: QuorateNode | null = null
  #runId = 0

  constructor(name: string, world: World, options: MachineOptions) {
    this.name = name
    this.host = name
    this.#world = world
    this.#options = options
    this.#process = new SimulatedProcess(name, world.time)
    this.#process.kill()
    // The disk completes an operation for the process that lives now: a pause holds the completion, a crash swallows it.
    this.#timers = {
      after: (delayMs, callback) => this.#process.timers.after(delayMs, callback),
      endOfTurn: (callback) => this.#process.timers.endOfTurn(callback),
    }
    this.#random = new SeededRandom(world.seed, `${name}/supervisor`)
    this.#disk = this.#newDisk()
    this.#states = this.#newStates()
  }

  get disk(): MemoryDisk {
    return this.#disk
  }

  get process(): SimulatedProcess {
    return this.#process
  }

  /** Whether a replica that comes to its disk now stays there. After a wipe it does, as the machine's next directory is as good as any. */
  get hasUsableDisk(): boolean {
    return !this.damaged || this.#wiped
  }

  get running(): boolean {
    return this.#process.alive
  }

  /** Syncs of all lives. */
  get syncs(): number {
    return this.#syncs
  }

  /** Without arguments the disk is as fast as usual. */
  setDiskLatency(minMs?: number, maxMs?: number): void {
    const slow = minMs !== undefined && maxMs !== undefined
    this.slowestSyncMs = Math.max(this.slowestSyncMs, maxMs ?? 0)
    this.#disk.syncLatencyMs = slow ? [minMs, maxMs] : SYNC_LATENCY_MS
    this.#states.setLatency(slow ? { minMs: 0, maxMs } : STORE_LATENCY_MS)
  }

  /** Lets the nth write of the state store from now fail; 0: none. */
  failStoreWrite(nth: number): void {
    this.#states.failWrite(STATE_DIRECTORY, nth)
  }

  /** Flips a bit anywhere in the log of a node that is down; returns what was done, for people. */
  corruptLog(random: SeededRandom): string {
    this.#wiped = false
    const files = this.#disk.paths().filter((path) => path.startsWith(LOG_DIRECTORY))
    const [file] = random.shuffle(files.filter((path) => this.#disk.sizeOf(path) > 0))
    if (file === undefined) return 'no log to damage'
    const position = random.below(this.#disk.sizeOf(file))
    this.#disk.flipBits(file, position, 1 << random.below(8))
    return `bit rot in ${file} at ${position}`
  }

  corruptStore(): string {
    this.#wiped = false
    return this.#states.flipBit(STATE_DIRECTORY) ? 'bit rot in the state store' : 'no row to damage'
  }

  /** Asks the node to hand over those of these groups that it leads. */
  transferLeadership(groups: readonly number[]): void {
    this.#process.receive('transfer', groups.length, () => {
      for (const group of groups) this.#started?.transferLeadership(group)
    })
  }

  /** Asks the node to move the group to these nodes. `accepted` gets the change's id; refusals are silent. */
  changeMembership(group: number, nodes: readonly string[], accepted: (id: number) => void): void {
    this.#callNode((node) => node.changeMembership(group, nodes), accepted)
  }

  cancelMembershipChange(group: number, change: number): void {
    this.#callNode(
      (node) => node.cancelMembershipChange(group, change),
      () => {},
    )
  }

  /** Asks the node as an operator would. Nothing is answered if it dies, or does not run. */
  operate(operation: Operation, answered: (answer: OperationAnswer) => void): void {
    this.#callNode((node) => node.operate(operation), answered)
  }

  /** Returns whether this node runs and has lately heard of the other. */
  hasRecentContactWith(other: string): boolean {
    const known = this.status()?.nodes.find(({ name }) => name === other)
    return typeof known?.heardMsAgo === 'number' && known.heardMsAgo < RECENT_CONTACT_MS
  }

  /** Deletes the directory of a node that is down. */
  wipe(): void {
    this.#world.note(this.name, 'WIPED')
    this.#wiped = true
    this.#disk = this.#newDisk()
    this.#states = this.#newStates()
  }

  /** Copies the directory of a node that is down. */
  copyDirectory(): DirectoryCopy {
    return { disk: this.#disk.copy(), rows: this.#states.rows(STATE_DIRECTORY) }
  }

  restoreDirectory({ disk, rows }: DirectoryCopy): void {
    this.#disk = this.#watch(disk)
    this.#states = this.#newStates()
    for (const [key, value] of rows) this.#states.tamper(STATE_DIRECTORY, key, value)
  }

  start(): void {
    if (this.running) throw new Error(`${this.name} is already running`)
    const { name } = this
    const world = this.#world
    const process = new SimulatedProcess(name, world.time)
    this.#process = process
    this.#runId += 1
    const { bootstrap, hostOf, shards, settings } = this.#options
    const node = createNode({
      name,
      dataDirectory: DATA_DIRECTORY,
      listen: clientAddressOf(this.host),
      peerListen: `${this.host}:${PEER_PORT}`,
      bootstrap: bootstrap.map((other) => ({ name: other, address: `${hostOf(other)}:${PEER_PORT}` })),
      shards,
      maxBytes: this.#options.maxBytes,
      removed: this.#options.removed,
      settings: { ...settings, shardBytesMin: SHARD_BYTES_MIN },
      runtime: {
        clock: process.clock,
        timers: process.timers,
        random: new SeededRandom(world.seed, `${name}/${this.#runId}`),
        disk: this.#disk.disk,
        network: createProcessNetwork(process, world.hub.networkFor(name), world),
        effort: simulatedCpuUsage(world.seed, `${name}/${this.#runId}`, () => process.clock.monotonicMs()),
      },
      openStateStore: this.#states.open,
      log: ({ code, ...fields }) => {
        if (process.alive) world.note(name, `${code} ${JSON.stringify(fields)}`)
      },
    })
    world.note(name, `start (run ${this.#runId})`)
    process.receive('start', this.#runId, () => {
      node.start().then(
        () => {
          if (!process.alive) return
          this.#started = node
          world.nodeStarted?.(name)
        },
        (error: unknown) => this.#fail(process, 'refused to start', error),
      )
    })
    void node.halted.then((error) => this.#fail(process, 'halted', error))
  }

  /** Kills the process (SIGKILL), or cuts the power of the whole machine. */
  crash(powerLoss: boolean): void {
    this.#world.nodeDying?.(this.name)
    this.#world.note(this.name, powerLoss ? 'POWER LOSS' : 'CRASH')
    this.#process.kill()
    this.#started = null
    this.#world.hub.disconnect(this.name)
    this.#disk.crash({ powerLoss })
    this.#states.crash({ powerLoss })
  }

  /** Returns null while the node does not run, is paused, or has not recovered. */
  status(): NodeStatus | null {
    return this.#responsiveNode?.status() ?? null
  }

  metrics(): NodeMeasures | null {
    return this.#responsiveNode?.measures() ?? null
  }

  /** Returns who owns the slot as the group's replica here has it; null if that cannot be asked. */
  slotOwner(group: number, slot: number): SlotOwner | null {
    return this.#responsiveNode?.slotOwner(group, slot) ?? null
  }

  /** Returns the open moves of slots, as far as this node has heard of them. */
  slotMoves(): readonly SlotMove[] {
    return this.#responsiveNode?.slotMoves() ?? []
  }

  /** Opens pub/sub as a port for Redis clients does; null if the node cannot be asked. */
  openMessages(listener: PubSubListener): PubSubClient | null {
    return this.#responsiveNode?.openMessages(undefined, listener) ?? null
  }

  /** The node, if it can be asked. */
  get #responsiveNode(): QuorateNode | null {
    return this.#process.alive && !this.#process.paused ? this.#started : null
  }

  #callNode<Answer>(
    request: (node: QuorateNode) => Promise<Answer>,
    accepted: (answer: Answer) => void,
  ): void {
    this.#process.receive('operator', 0, () => {
      if (this.#started !== null) request(this.#started).then(accepted, () => {})
    })
  }

  #watch(disk: MemoryDisk): MemoryDisk {
    disk.onBoundary = (operation, path) => {
      if (operation === 'sync') this.#syncs += 1
      for (const hook of this.hooks) hook(operation, path)
    }
    disk.onDurable = (path, bytes) => {
      if (path.startsWith(LOG_DIRECTORY)) this.#world.logSynced?.(this.name, bytes)
    }
    return disk
  }

  #newDisk(): MemoryDisk {
    this.#directories += 1
    const random = new SeededRandom(this.#world.seed, `${this.name}/disk/${this.#directories}`)
    return this.#watch(createMemoryDisk({ timers: this.#timers, random }))
  }

  #newStates(): MemoryStateWorld {
    const random = new SeededRandom(this.#world.seed, `${this.name}/state/${this.#directories}`)
    return createMemoryStateWorld({ timers: this.#timers, random })
  }

  /** Starts another node in place of one that was removed. */
  #replaceDirectory(): void {
    this.#world.note(this.name, 'halted as expected: it was removed')
    this.crash(false)
    this.#disk = this.#newDisk()
    this.#states = this.#newStates()
    this.#superviseStart()
  }

  #superviseStart(): void {
    this.#world.process.schedule(this.#random.between(100, SUPERVISOR_MS_MAX), 'supervisor', () => {
      if (!this.running) this.start()
    })
  }

  #fail(process: SimulatedProcess, what: string, error: unknown): void {
    // What a process that is dead by now reports does not count.
    if (!process.alive) return
    const text = describeCauses(error)
    if (this.hasUsableDisk && removalHalt.test(text)) return this.#replaceDirectory()
    const byDisk = diskHalt.test(text) || /NO_SPACE/.test(text)
    const byDamage = !byDisk && this.damaged && damageHalt.test(text)
    if (!byDisk && !byDamage) return this.#world.fail(`${this.name} ${what}: ${text}`)
    // Leaves out the stack, which names files of the machine that runs this: a trace is the same wherever it is made.
    this.#world.note(this.name, `${what} as expected: ${summarizeCauses(error)}`)
    if (byDisk) this.haltsByDisk.add(process)
    this.crash(false)
    // A directory that the node does not trust is left to people. A disk may be better the next time.
    if (byDamage) this.refused = true
    else this.#superviseStart()
  }
}

/** Returns the error with its causes, each with its code and its stack. */
function describeCauses(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  const cause = error.cause === undefined ? '' : ` <- ${describeCauses(error.cause)}`
  return `${error.message}${codeOf(error)}${cause} ${error.stack ?? ''}`
}

function summarizeCauses(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  const cause = error.cause === undefined ? '' : ` <- ${summarizeCauses(error.cause)}`
  return `${error.message}${codeOf(error)}${cause}`
}

function codeOf(error: Error): string {
  return 'code' in error ? ` [${String(error.code)}]` : ''
}
