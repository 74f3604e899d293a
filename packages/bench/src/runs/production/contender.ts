// One system during one round. It starts its processes when it first needs them, and again after they were stopped.
import { mkdtempSync, rmSync } from 'node:fs'
import path from 'node:path'
import type { Deployment, Site } from './deployment.ts'
import { measure, type Plan } from './measure.ts'
import type { Figures, Result } from './results.ts'
import { warmSecondsOf, type Workload } from './workloads.ts'

export interface Subject {
  readonly identity: Pick<Result, 'system' | 'nodes' | 'policy'>
  /** The least warm-up of new processes. */
  readonly settleSeconds: number
  readonly deploy: (site: Site, workload: Workload) => Promise<Deployment>
}

export class Contender {
  readonly subject: Subject
  readonly #directory: string
  readonly #endings: (() => unknown)[] = []
  #deployment: Deployment | undefined

  constructor(subject: Subject, directory: string) {
    this.subject = subject
    this.#directory = directory
  }

  async measure(plan: Plan): Promise<Figures & Pick<Result, 'version' | 'warmSeconds'>> {
    const settleSeconds = this.#deployment === undefined ? this.subject.settleSeconds : 0
    const warmSeconds = warmSecondsOf(plan.workload, Math.max(plan.warmSeconds, settleSeconds))
    const deployment = (this.#deployment ??= await this.#deploy(plan))
    try {
      return {
        version: deployment.version,
        warmSeconds,
        ...(await measure(deployment, { ...plan, warmSeconds })),
      }
    } catch (error) {
      throw deployment.machines.find(({ running }) => !running)?.unexpectedExitError() ?? error
    }
  }

  /** Leaves no keys for the next row, and no work for the cores. */
  clear(): Promise<void> {
    return this.#deployment?.clear?.() ?? this.stop()
  }

  async stop(): Promise<void> {
    for (const end of this.#endings.splice(0).toReversed()) await end()
    // The logs stay, because they explain a failed run.
    for (const { disk } of this.#deployment?.machines ?? [])
      rmSync(disk.directory, { recursive: true, force: true, maxRetries: 3 })
    this.#deployment = undefined
  }

  #deploy({ workload, emulation }: Plan): Promise<Deployment> {
    const directory = mkdtempSync(path.join(this.#directory, `${this.subject.identity.system}-`))
    return this.subject.deploy({ directory, emulation, defer: (end) => this.#endings.push(end) }, workload)
  }
}
