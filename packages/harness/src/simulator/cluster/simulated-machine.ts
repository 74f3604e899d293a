// One machine of a simulated cluster, with a disk that survives crashes and at most one running node process.
import {
  createNode,
  type NodeMeasures,
  type NodeStatus,
  type QuorateNode,
  type SlotOwner,
} from '@quorate/node'
import {
  type PubSubClient,
  type PubSubListener,
  type Operation,
  type OperationAnswer,
  type SlotMove,
  directoryFormatOf,
  LEVEL,
  LEVEL_MIN,
  VALUE_FILES_LEVEL,
} from '@quorate/protocol'
import {
  type BoundaryHook,
  createMemoryDisk,
  type DiskOperation,
  type MemoryDisk,
  type Timers,
} from '@quorate/runtime'
import {
  ACCEPT_LOSS_FILE,
  createMemoryStateWorld,
  type MemoryStateWorld,
  openStorage,
  type Storage,
} from '@quorate/storage'
import { damageValueFile } from './damage-value-file.ts'
import {
  damageHalt,
  describeCauses,
  diskHalt,
  missingDataHalt,
  removalHalt,
  summarizeCauses,
} from './halt-causes.ts'
import type { MachineOptions } from './machine-options.ts'
import { createProcessNetwork } from './process-network.ts'
import { TurnWorkCheck } from '../../shared/check/turn-work.ts'
import { SeededRandom } from '../../shared/seeded-random.ts'
import { simulatedCpuUsage } from './simulated-cpu-usage.ts'
import { SimulatedProcess } from './simulated-process.ts'
import type { World } from './world.ts'

const CLIENT_PORT = 7400
const PEER_PORT = 7500
export const DATA_DIRECTORY = '/data'
const STATE_DIRECTORY = `${DATA_DIRECTORY}/state`
const VALUES_DIRECTORY = `${STATE_DIRECTORY}/values/`
const IDENTITY_FILE = `${DATA_DIRECTORY}/node.json`
const LOG_DIRECTORY = `${DATA_DIRECTORY}/log/`
const SYNC_LATENCY_MS = [0.2, 2] as const
const STORE_LATENCY_MS = { minMs: 0.05, maxMs: 1 }
/**
 * One workload write must fit within the lowest size limit of a shard, however few slots it owns. In production that minimum
 * is 12 MiB, for the same reason: the largest section of a request must fit.
 */
const DEFAULT_SETTINGS = { shardBytesMin: 350 }
/** The simulated supervisor restarts a halted node within this time. */
const SUPERVISOR_MS_MAX = 2_000

/** Contact with a node within this time shows that it is alive and that the link to it is open. */
const RECENT_CONTACT_MS = 200

/** A copy of a data directory, taken while its node was down. */
export interface DirectoryCopy {
  readonly disk: MemoryDisk
  readonly rows: ReturnType<MemoryStateWorld['rows']>
}

export function clientAddressOf(host: string): string {
  return `${host}:${CLIENT_PORT}`
}

export class SimulatedMachine {
  readonly name: string
  /** The host on which the node listens at its next start. Initially it is the machine's own name. */
  host: string
  /** The level of the release that the node runs from its next start on. */
  supportedLevel: number = LEVEL
  /** Overrides the run's `levelMin` from the next start on. */
  levelMin: number | null = null
  /** How often an older release has refused the directory's format. */
  formatRefusals = 0
  /** Hooks that are called just before each disk operation takes effect. */
  readonly hooks: Set<BoundaryHook> = new Set()
  /** The processes that halted because of a disk fault. */
  readonly haltsByDisk: Set<SimulatedProcess> = new Set()
  /** True if the data directory was corrupted, wiped, or replaced by an old copy. */
  damaged = false
  /** True if the node has rejected its damaged directory, and so will not be restarted. */
  refused = false
  /** The highest sync latency that any fault has set so far, in ms. */
  slowestSyncMs = 0
  /** The numbers of turns that began, and of crashes that came, between two parts of a large log entry. */
  readonly duringPartialApply = { turns: 0, crashes: 0 }
  /** Called at the start of each such turn. If it crashes the node, the turn does not run. */
  onPartlyApplied: (() => void) | null = null
  /** The numbers of value files that were written and removed, across restarts. */
  readonly valueFiles = { written: 0, removed: 0 }
  #syncs = 0
  #wiped = false
  readonly #world: World
  readonly #options: MachineOptions
  readonly #random: SeededRandom
  readonly #timers: Timers
  readonly #usualSyncMs: readonly [min: number, max: number]
  #disk: MemoryDisk
  #states: MemoryStateWorld
  /** The number of empty data directories that this machine has created. */
  #directories = 0
  #process: SimulatedProcess
  #started: QuorateNode | null = null
  #runId = 0

  constructor(name: string, world: World, options: MachineOptions) {
    this.name = name
    this.host = name
    this.#world = world
    this.#options = options
    this.#usualSyncMs = options.syncMs === undefined ? SYNC_LATENCY_MS : [options.syncMs, 2 * options.syncMs]
    this.#process = new SimulatedProcess(name, world.time)
    this.#process.kill()
    // Disk completions use the current process's timers, so a pause delays them and a crash discards them.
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

  /** Whether the disk can keep a new replica. This is true after a wipe too, because the new directory is undamaged. */
  get hasUsableDisk(): boolean {
    return !this.damaged || this.#wiped
  }

  get running(): boolean {
    return this.#process.alive
  }

  /** The total number of syncs, across restarts. */
  get syncs(): number {
    return this.#syncs
  }

  /** The format of the data directory, or 0 if the directory is empty or `node.json` is unreadable. */
  get directoryFormat(): number {
    if (!this.#disk.disk.exists(IDENTITY_FILE)) return 0
    return Number(
      /"format": (\d+)/.exec(Buffer.from(this.#disk.readFile(IDENTITY_FILE)).toString())?.[1] ?? 0,
    )
  }

  /** Returns the files of the log, and the keys of the rows. */
  storedBytes(): Uint8Array[] {
    const files = this.#disk.paths().filter((path) => path.startsWith(LOG_DIRECTORY))
    return [
      ...files.map((path) => this.#disk.readFile(path)),
      ...this.#states.rows(STATE_DIRECTORY).map(([key]) => key),
    ]
  }

  /** Sets the latency range of syncs, and by default also the state store's maximum. Without arguments, it restores the normal latency. */
  setDiskLatency(minMs?: number, maxMs?: number, storeMsMax?: number): void {
    const slow = minMs !== undefined && maxMs !== undefined
    this.slowestSyncMs = Math.max(this.slowestSyncMs, maxMs ?? 0)
    this.#disk.syncLatencyMs = slow ? [minMs, maxMs] : this.#usualSyncMs
    this.#states.setLatency(slow ? { minMs: 0, maxMs: storeMsMax ?? maxMs } : STORE_LATENCY_MS)
  }

  /** Makes the nth write to the state store from now fail. Passing 0 cancels the failure. */
  failStoreWrite(nth: number): void {
    this.#states.failWrite(STATE_DIRECTORY, nth)
  }

  /** Flips a random bit in the log of a stopped node, and returns a description for the trace. */
  corruptLog(random: SeededRandom): string {
    this.#wiped = false
    const files = this.#disk.paths().filter((path) => path.startsWith(LOG_DIRECTORY))
    const [file] = random.shuffle(files.filter((path) => this.#disk.sizeOf(path) > 0))
    if (file === undefined) return 'no log to damage'
    const position = random.below(this.#disk.sizeOf(file))
    this.#disk.flipBits(file, position, 1 << random.below(8))
    return `bit rot in ${file} at ${position}`
  }

  corruptStore(random: SeededRandom): string {
    this.#wiped = false
    const damage = damageValueFile(this.#disk, VALUES_DIRECTORY, random)
    if (damage !== null) return damage
    return this.#states.flipBit(STATE_DIRECTORY) ? 'bit rot in the state store' : 'no row to damage'
  }

  /** Makes the node transfer leadership of each of these groups that it leads. */
  transferLeadership(groups: readonly number[]): void {
    this.#process.receive('transfer', groups.length, () => {
      for (const group of groups) this.#started?.transferLeadership(group)
    })
  }

  /** Requests a move of the group to the given nodes. `accepted` is called with the change's id, and refusals are ignored. */
  changeMembership(group: number, nodes: readonly string[], accepted: (id: number) => void): void {
    this.#callNode((node) => node.changeMembership(group, nodes), accepted)
  }

  cancelMembershipChange(group: number, change: number): void {
    this.#callNode(
      (node) => node.cancelMembershipChange(group, change),
      () => {},
    )
  }

  /** Sends an operator request to the node. `answered` is never called if the node is down or dies. */
  operate(operation: Operation, answered: (answer: OperationAnswer) => void): void {
    this.#callNode((node) => node.operate(operation), answered)
  }

  /** Returns whether this node is running and has recently received a message from the node `other`. */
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

  /** Opens the directory of a node that is down, as an offline tool does. */
  async editDirectory(edit: (storage: Storage) => Promise<void>): Promise<void> {
    const { name } = this
    this.#process = new SimulatedProcess(name, this.#world.time)
    const storage = await openStorage({
      ...this.#options.settings,
      name,
      directory: DATA_DIRECTORY,
      disk: this.#disk.disk,
      clock: this.#process.clock,
      timers: this.#timers,
      random: this.#random,
      openStateStore: this.#states.open,
      onSynced: () => {},
      onFailure: (error) => this.#world.failWith(`the directory of ${name}`, error),
    })
    await edit(storage)
    await storage.close()
    this.#process.kill()
  }

  start(): void {
    if (this.running) throw new Error(`${this.name} is already running`)
    const { name, supportedLevel } = this
    const world = this.#world
    if (supportedLevel < LEVEL && this.directoryFormat > directoryFormatOf(supportedLevel)) {
      this.formatRefusals += 1
      return world.note(name, `a release of level ${supportedLevel} refuses the directory`)
    }
    world.nodeOpening?.(name)
    const process = world.startProcess('node', name, this.#options.turnMs)
    this.#process = process
    this.#runId += 1
    const { bootstrap, hostOf, shards, settings, memory } = this.#options
    const levelMin = Math.min(supportedLevel, this.levelMin ?? settings?.levelMin ?? LEVEL_MIN)
    const turnWork = new TurnWorkCheck((message) => world.fail(`${name}: ${message}`))
    const node = createNode({
      name,
      dataDirectory: DATA_DIRECTORY,
      listen: clientAddressOf(this.host),
      peerListen: `${this.host}:${PEER_PORT}`,
      bootstrap: bootstrap.map((other) => ({ name: other, address: `${hostOf(other)}:${PEER_PORT}` })),
      shards,
      maxBytes: this.#options.maxBytes,
      allowAdmin: this.#options.allowAdmin ?? false,
      ...(memory === undefined ? {} : { memory }),
      removed: this.#options.removed,
      observer: world.programObserver,
      ...(this.#options.requiresTokens === true && { tokens: {} }),
      settings: { ...DEFAULT_SETTINGS, ...settings, supportedLevel, levelMin },
      runtime: {
        clock: process.clock,
        counterStart: process.counterStart,
        timers: turnWork.timersFor(
          this.#options.turnMs === undefined ? process.timers : this.#countingTurns(process.timers),
        ),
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
    turnWork.watch('clients', node.turnBudget)
    turnWork.watch('apply', node.applyBudget)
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
    if (this.#isPartlyApplied) this.duringPartialApply.crashes += 1
    this.#world.note(this.name, powerLoss ? 'POWER LOSS' : 'CRASH')
    this.#process.kill()
    this.#started = null
    this.#world.hub.disconnect(this.name)
    this.#disk.crash({ powerLoss })
    this.#states.crash({ powerLoss })
  }

  /** Returns null while the node is down, paused or still recovering. */
  status(): NodeStatus | null {
    return this.responsiveNode?.status() ?? null
  }

  metrics(): NodeMeasures | null {
    return this.responsiveNode?.measures() ?? null
  }

  /** Returns the slot's ownership according to this machine's replica of the group, or null if that replica is unavailable. */
  slotOwner(group: number, slot: number): SlotOwner | null {
    return this.responsiveNode?.slotOwner(group, slot) ?? null
  }

  /** Returns the open slot moves that this node knows about. */
  slotMoves(): readonly SlotMove[] {
    return this.responsiveNode?.slotMoves() ?? []
  }

  /** Opens a pub/sub client, as the Redis port does. Returns null if the node is unresponsive. */
  openMessages(listener: PubSubListener): PubSubClient | null {
    return this.responsiveNode?.openMessages(undefined, listener) ?? null
  }

  /** The node if it has started and is neither dead nor paused, and otherwise null. */
  get responsiveNode(): QuorateNode | null {
    return this.#process.alive && !this.#process.paused ? this.#started : null
  }

  get #isPartlyApplied(): boolean {
    return this.#started?.isPartlyApplied() === true
  }

  #countingTurns(timers: Timers): Timers {
    return {
      ...timers,
      endOfTurn: (callback) =>
        timers.endOfTurn(() => {
          if (this.#isPartlyApplied) {
            this.duringPartialApply.turns += 1
            this.onPartlyApplied?.()
          }
          if (this.#process.alive) callback()
        }),
    }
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
      if (path.startsWith(VALUES_DIRECTORY)) this.#countValueFile(operation)
      for (const hook of this.hooks) hook(operation, path)
    }
    disk.onDurable = (path, bytes) => {
      if (path.startsWith(LOG_DIRECTORY)) this.#world.logSynced?.(this.name, bytes)
    }
    return disk
  }

  #countValueFile(operation: DiskOperation): void {
    if (operation === 'unlink') this.valueFiles.removed += 1
    if (operation !== 'create') return
    this.valueFiles.written += 1
    if (this.directoryFormat < directoryFormatOf(VALUE_FILES_LEVEL))
      this.#world.fail(
        `${this.name} wrote a value file in a directory of format ${this.directoryFormat} (rule 46)`,
      )
  }

  #newDisk(): MemoryDisk {
    this.#directories += 1
    const random = new SeededRandom(this.#world.seed, `${this.name}/disk/${this.#directories}`)
    return this.#watch(createMemoryDisk({ timers: this.#timers, random, syncLatencyMs: this.#usualSyncMs }))
  }

  #newStates(): MemoryStateWorld {
    const random = new SeededRandom(this.#world.seed, `${this.name}/state/${this.#directories}`)
    const sizes = this.#options.valueFiles
    const disk = (): MemoryDisk['disk'] => this.#disk.disk
    return createMemoryStateWorld({
      timers: this.#timers,
      random,
      ...(sizes && { valueFiles: { ...sizes, disk } }),
    })
  }

  /** Replaces a node that was removed from the cluster with a new node on an empty directory. */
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
    // Ignore errors from a process that has already been killed.
    if (!process.alive) return
    const text = describeCauses(error)
    if (this.hasUsableDisk && removalHalt.test(text)) return this.#replaceDirectory()
    const byDisk = diskHalt.test(text) || /NO_SPACE/.test(text)
    const byDamage = !byDisk && this.damaged && damageHalt.test(text)
    if (!byDisk && !byDamage) return this.#world.fail(`${this.name} ${what}: ${text}`)
    // Omit the stack, whose file paths would make the trace differ from one computer to another.
    this.#world.note(this.name, `${what} as expected: ${summarizeCauses(error)}`)
    if (byDisk) this.haltsByDisk.add(process)
    this.crash(false)
    // A disk error may be transient, so the node is restarted. Damage needs an operator, who gives up the replicas of missing files, and
    // otherwise leaves the node down.
    const lacksData = missingDataHalt.test(text)
    if (lacksData) this.#disk.disk.create(`${DATA_DIRECTORY}/${ACCEPT_LOSS_FILE}`).close()
    if (byDamage && !lacksData) this.refused = true
    else this.#superviseStart()
  }
}
