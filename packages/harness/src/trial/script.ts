// A script takes the place of nemeses in a trial: it changes the store step by step, in a fixed order, while its clients work.
import { setTimeout as sleep } from 'node:timers/promises'
import type { Machine } from '../lab/machine.ts'
import type { WorkloadContext, Load } from '../workload/workload.ts'
import { printLine, progress } from '../process/report.ts'
import type { Operation } from '../workload/history.ts'
import { percentile } from './percentile.ts'
import type { FaultRecord } from './result.ts'

export interface Script {
  readonly name: string
  /** The number of machines, from the first on, that run at the beginning. The script starts the others. */
  readonly bootstrapNodes: number
  /** Starts the clients once the store serves. */
  start(context: ScriptContext): Promise<ScriptedLoad>
}

export interface ScriptContext extends WorkloadContext {
  readonly machines: readonly Machine[]
  /** Adds an operation of a client in another process to the history. */
  readonly record: (operation: Operation) => void
}

export interface ScriptedLoad extends Load {
  /** Resolves after the last step. */
  play(steps: ScriptSteps): Promise<void>
  /** Under a script no operation may fail or have an unknown outcome, but those for which this returns true. */
  allowsFailure?(operation: Operation): boolean
}

/** What clients noticed of a step. */
export interface StepImpact {
  readonly p99Ms: number
  /** The time of the step and the latencies of the operations that ended in it, in words. */
  readonly summary: string
}

/** Runs the steps of a script, prints what clients notice of each, and records them for the verdict and the page. */
export class ScriptSteps {
  readonly records: FaultRecord[] = []
  readonly #script: string
  readonly #history: readonly Operation[]
  readonly #now: () => number

  /** `history` is that of the trial, which grows meanwhile. */
  constructor(script: string, history: readonly Operation[], now: () => number) {
    this.#script = script
    this.#history = history
    this.#now = now
  }

  /** Does nothing for a while, to compare steps with. */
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

  /** Hurts a machine beside the steps. `act` makes the fault, heals it, and resolves with its proof. */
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
    await act()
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
