// The shared state of one simulated run: virtual time, the trace, the network and its conditions, and the list of violations.
import type { ProgramObserver } from '@quorate/node'
import { VirtualTime } from '@quorate/runtime'
import { createMemoryNetwork, type MemoryHub } from '@quorate/transport'
import type { Violation } from '../../shared/check/violation.ts'
import type { FaultHandle, Impairment, Link } from '../../shared/lab/network.ts'
import { SeededRandom } from '../../shared/seeded-random.ts'
import { type Age, drawClientAge, drawNodeAge } from './age.ts'
import type { Bottleneck } from './bottleneck.ts'
import { nodeOfPort } from './client-home.ts'
import { SimulatedProcess } from './simulated-process.ts'
import type { Trace } from './trace.ts'
import { type LinkDelays, LinkFault, NetworkConditions } from './network-conditions.ts'

/** A connection attempt across a partition times out after this long. */
const DIAL_TIMEOUT_MS = 2_000

/** How often a condition on the whole cluster is checked. */
const POLL_MS = 10

export class World {
  readonly seed: number
  readonly trace: Trace
  readonly time: VirtualTime
  readonly conditions: NetworkConditions
  readonly hub: MemoryHub
  /** The process in which faults and the network itself run. It never dies. */
  readonly process: SimulatedProcess
  readonly violations: Violation[] = []
  /** Called for every frame that arrives, with both hosts. `bytes` is only valid during the call. */
  frameArrived: ((from: string, to: string, bytes: Uint8Array) => void) | null = null
  /** Returns the machine that is currently at the given host. Until a machine relocates, its host is the same as its name. */
  machineAt: (host: string) => string = (host) => host
  /** The distances between the machines. Clients are close to every machine. */
  linkDelays: LinkDelays | null = null
  /** The slow links of clients, by host. They affect the connections that are dialled afterwards. */
  readonly bottlenecks: Map<string, { readonly up: Bottleneck; readonly down: Bottleneck }> = new Map()
  /** While set, every process starts old, also after a crash. */
  age: Age | null = null
  readonly agedProcesses: SimulatedProcess[] = []
  /** Called just before a node opens its data directory. */
  nodeOpening: ((machine: string) => void) | null = null
  /** Called as soon as a node has recovered, when its status reflects exactly the contents of its data directory. */
  nodeStarted: ((machine: string) => void) | null = null
  /** Called just before a machine's process exits, regardless of the cause. */
  nodeDying: ((machine: string) => void) | null = null
  /** Every node that starts gets this observer. */
  programObserver: ProgramObserver | undefined
  /** Called with the bytes of a machine's log that have just become durable. */
  logSynced: ((machine: string, bytes: Uint8Array) => void) | null = null

  constructor(seed: number, trace: Trace, isNode: (host: string) => boolean) {
    this.seed = seed
    this.trace = trace
    this.time = new VirtualTime(trace)
    this.process = new SimulatedProcess('world', this.time)
    this.conditions = new NetworkConditions(new SeededRandom(seed, 'weather'), isNode)
    this.hub = createMemoryNetwork({
      timers: this.process.timers,
      random: new SeededRandom(seed, 'network'),
      dialTimeoutMs: DIAL_TIMEOUT_MS,
      latencyMs: 0.1,
      // The hub need not overwrite delivered frames, because each process's network wrapper already does.
      scribble: false,
    })
    this.hub.setFault(
      (from, to, frame) => this.#delays(from, to, frame),
      (from, to) => this.conditions.isLossy(from, to),
      (from, to) => this.#distanceMs(from, to),
    )
  }

  startProcess(kind: 'node' | 'client', name: string, turnMs?: number): SimulatedProcess {
    if (this.age === null) return new SimulatedProcess(name, this.time, turnMs)
    const earlier = this.agedProcesses.filter((process) => process.name === name).length
    const random = new SeededRandom(this.seed, `age/${name}/${earlier}`)
    const age = kind === 'node' ? drawNodeAge(this.age, random) : drawClientAge(this.age, random)
    const process = new SimulatedProcess(name, this.time, turnMs, age)
    this.agedProcesses.push(process)
    return process
  }

  /** Cuts the links between nodes, or makes them slow or lossy, until the handle's `end` is called. */
  impair(links: readonly Link[], impairment: Impairment): FaultHandle {
    const { conditions, hub } = this
    const fault = new LinkFault(links, impairment)
    // Makes the hub re-evaluate which hosts can reach each other, so that blocked frames are released.
    const updatePartitions = (): void => hub.partition((from, to) => conditions.isSevered(from, to))
    conditions.add(fault)
    updatePartitions()
    if (impairment.cut === 'reject') hub.cut((from, to) => fault.severs(from, to))
    return {
      evidence: () => (fault.hits > 0 ? `frames or connections were affected ${fault.hits} times` : null),
      end: () => {
        // Frames dropped on a lossy link are never retransmitted, so break the connection, as TCP would after a long silence.
        hub.cut((from, to) => fault.hasBroken(from, to))
        conditions.remove(fault)
        updatePartitions()
      },
    }
  }

  note(process: string, text: string): void {
    this.trace.note(this.time.nowMs, process, text)
  }

  /** Records a violation. The run continues, so that further violations can be found. */
  fail(message: string): void {
    this.note('world', `VIOLATION ${message}`)
    this.violations.push({ checker: 'run', message, operations: [] })
  }

  /** Records a thrown error as a violation. */
  failWith(what: string, error: unknown): void {
    this.fail(`${what}: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`)
  }

  /**
   * Runs until `done` returns true, for at most `budgetMs` of virtual time, and returns whether it did. `done` is only polled periodically,
   * because inspecting every node is expensive.
   */
  until(done: () => boolean, budgetMs: number): Promise<boolean> {
    return this.time.run(budgetMs, done, POLL_MS)
  }

  /** Advances virtual time. */
  async pass(durationMs: number): Promise<void> {
    await this.time.run(durationMs)
  }

  /** Every frame of a link gets the same fixed delay, so the distance alone reorders nothing. */
  #delays(from: string, to: string, frame: Uint8Array): number[] {
    const delays = this.conditions.delays(from, to, frame)
    const fixedMs = this.#distanceMs(from, to)
    return fixedMs === 0 ? delays : delays.map((ms) => ms + fixedMs)
  }

  #distanceMs(from: string, to: string): number {
    return this.linkDelays?.[this.#siteOf(from)]?.[this.#siteOf(to)] ?? 0
  }

  #siteOf(host: string): string {
    return this.machineAt(nodeOfPort(host) ?? host)
  }
}
