// A script replaces the nemeses of a trial. It changes the store in a fixed sequence of steps while its clients keep working.
import { setTimeout as sleep } from 'node:timers/promises'
import type { Machine } from '../../shared/lab/machine.ts'
import type { WorkloadContext, Load } from '../../shared/workload/workload.ts'
import { waitingUntil } from '../../shared/os/waits.ts'
import { printLine, progress } from '../../shared/command-line/output.ts'
import type { Operation } from '../../shared/history/history.ts'
import { percentile } from './percentile.ts'
import type { FaultRecord } from '../../shared/history/run-events.ts'

export interface Script {
  readonly name: string
  /** The trial starts the first `bootstrapNodes` machines. The script starts the others. */
  readonly bootstrapNodes: number
  /** Fills the machines' disks before their first start. */
  prepare?(machines: readonly Machine[]): void
  /** Starts the clients. Called once the store is available. */
  start(context: ScriptContext): Promise<ScriptedLoad>
}

export interface ScriptContext extends WorkloadContext {
  readonly machines: readonly Machine[]
  /** Adds an operation to the history, for clients that run in another process. */
  readonly record: (operation: Operation) => void
}

export interface ScriptedLoad extends Load {
  /** Resolves after the last step. */
  play(steps: ScriptSteps): Promise<void>
  /**
   * Returns true if this operation is allowed to fail or have an unknown outcome. All other operations of a scripted trial must succeed.
   */
  allowsFailure?(operation: Operation): boolean
}

/** The impact of a step on client latency. */
export interface StepImpact {
  readonly p99Ms: number
  /** A human-readable summary of the step's duration and the latencies of the operations that completed during it. */
  readonly summary: string
}

/** Runs the steps of a script, prints each step's impact on clients, and records the steps for the verdict and the report page. */
export class ScriptSteps {
  readonly records: FaultRecord[] = []
  readonly #script: string
  readonly #history: readonly Operation[]
  readonly #now: () => number

  /** `history` is the trial's live history, which grows while the steps run. */
  constructor(script: string, history: readonly Operation[], now: () => number) {
    this.#script = script
    this.#history = history
    this.#now = now
  }

  /** Measures a period without any step, as a baseline for comparison. */
  baseline(seconds: number): Promise<StepImpact> {
    return this.#measure('baseline', () => sleep(seconds * 1_000))
  }

  /** Runs one step. `act` resolves when the step has had its effect, and rejects if it has none. */
  async run(what: string, machines: readonly string[], act: () => Promise<unknown>): Promise<StepImpact> {
    const fromMs = this.#now()
    const impact = await this.#measure(what, act)
    this.#record({ nemesis: this.#script, what, machines, fromMs, proof: impact.summary })
    return impact
  }

  /** Injects a fault on a machine, alongside the steps. `act` causes the fault, heals it, and resolves with proof of its effect. */
  async injectFault(
    nemesis: string,
    what: string,
    machine: Machine,
    act: () => Promise<string>,
  ): Promise<void> {
    const fromMs = this.#now()
    this.#record({ nemesis, what, machines: [machine.name], fromMs, proof: await act() })
  }

  #record(fault: Omit<FaultRecord, 'toMs' | 'recoveryMs'>): void {
    this.records.push({ ...fault, toMs: this.#now(), recoveryMs: null })
  }

  async #measure(what: string, act: () => Promise<unknown>): Promise<StepImpact> {
    progress(what)
    const from = this.#history.length
    const fromMs = this.#now()
    await waitingUntil(`the step "${what}" ends`, act())
    const seconds = ((this.#now() - fromMs) / 1_000).toFixed(1)
    const took = this.#history
      .slice(from)
      .flatMap(({ callMs, returnMs }) => (returnMs === null ? [] : [returnMs - callMs]))
    const at = (quantile: number): string => `${percentile(took, quantile).toFixed(1)} ms`
    const summary = `${seconds} s; ${took.length} operations, p50 ${at(0.5)}, p99 ${at(0.99)}, longest ${at(1)}`
    printLine(`${what}: ${summary}`)
    return { p99Ms: percentile(took, 0.99), summary }
  }
}
