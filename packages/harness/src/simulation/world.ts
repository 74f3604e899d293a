// What everything in one simulated run shares: time, trace, weather, network, and the list of violations.
import { VirtualTime } from '@quorate/runtime'
import { createMemoryNetwork, type MemoryHub } from '@quorate/transport'
import type { Violation } from '../check/violation.ts'
import type { FaultHandle, Impairment, Link } from '../lab/network.ts'
import { SeededRandom } from './seeded-random.ts'
import { SimulatedProcess } from './simulated-process.ts'
import type { Trace } from './trace.ts'
import { LinkFault, NetworkConditions } from './network-conditions.ts'

/** A dial into a partition hangs this long. */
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
  /** Called for every frame that arrives, with both hosts. The bytes are the receiver's again when this returns. */
  frameArrived: ((from: string, to: string, bytes: Uint8Array) => void) | null = null
  /** Returns the machine at a place, which an address names. The place of a machine that has never moved has the machine's name. */
  machineAt: (host: string) => string = (host) => host
  /** Called when a node has recovered: what it says now is what its directory held. */
  nodeStarted: ((machine: string) => void) | null = null
  /** Called right before the process of a machine ends, however it does. */
  nodeDying: ((machine: string) => void) | null = null
  /** Called with bytes of a machine's log that are durable now. */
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
      // The networks of the processes overwrite frames themselves.
      scribble: false,
    })
    this.hub.setFault(
      (from, to, frame) => this.conditions.delays(from, to, frame),
      (from, to) => this.conditions.isLossy(from, to),
    )
  }

  /** Hurts the links between nodes until `end`: cuts them, or makes them slow or lossy. */
  impair(links: readonly Link[], impairment: Impairment): FaultHandle {
    const { conditions, hub } = this
    const fault = new LinkFault(links, impairment)
    // Makes the hub ask again who can reach whom, so that frames that waited go on.
    const updatePartitions = (): void => hub.partition((from, to) => conditions.isSevered(from, to))
    conditions.add(fault)
    updatePartitions()
    if (impairment.cut === 'reject') hub.cut((from, to) => fault.severs(from, to))
    return {
      evidence: () => (fault.hits > 0 ? `frames or connections were affected ${fault.hits} times` : null),
      end: () => {
        // Nothing is sent again on a link that loses frames. So the connection breaks, like TCP after a long silence.
        hub.cut((from, to) => fault.hasBroken(from, to))
        conditions.remove(fault)
        updatePartitions()
      },
    }
  }

  note(process: string, text: string): void {
    this.trace.note(this.time.nowMs, process, text)
  }

  /** Records a violation. The run goes on, so that more is seen. */
  fail(message: string): void {
    this.note('world', `VIOLATION ${message}`)
    this.violations.push({ checker: 'run', message, operations: [] })
  }

  /** Records something that was thrown as a violation. */
  failWith(what: string, error: unknown): void {
    this.fail(`${what}: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`)
  }

  /**
   * Runs until `done`, for at most `budgetMs` of virtual time; returns whether it was done. Asks rarely, as a look at every node
   * is expensive.
   */
  until(done: () => boolean, budgetMs: number): Promise<boolean> {
    return this.time.run(budgetMs, done, POLL_MS)
  }

  /** Lets virtual time pass. */
  async pass(durationMs: number): Promise<void> {
    await this.time.run(durationMs)
  }
}
