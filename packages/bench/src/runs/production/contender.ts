// One system during one round. It starts its processes when it first needs them, and again after they were stopped.
//
// Quorate's nodes serve all rows of a round, so that only the first row needs `--settle` seconds in which Node compiles. Between rows, the
// run deletes all keys and waits for idle nodes, whose heartbeats go on during the other systems' turns. LevelDB still holds remains of
// earlier rows; `--fresh` starts new nodes instead, as Redis and etcd always do.
import { progress } from '@quorate/harness'
import { becomeIdle } from '../../host.ts'
import type { Loader } from '../../load/loader.ts'
import { KEY_PREFIX } from '../../load/workloads.ts'
import { QuorateSystem } from '../../systems/quorate.ts'
import { startLoader, type System } from '../../systems/system.ts'
import { measure, type Plan } from './measure.ts'
import type { Measured, Result } from './results.ts'
import type { Subject } from './subjects.ts'

const IDLE_TIMEOUT_MS = 20_000

export class Contender {
  readonly subject: Subject
  readonly #directory: string
  #system: System | undefined
  #loader: Loader | undefined

  constructor(subject: Subject, directory: string) {
    this.subject = subject
    this.#directory = directory
  }

  async measure(plan: Plan): Promise<Measured & Pick<Result, 'version'>> {
    const { emulation } = plan
    const settleSeconds = this.#system === undefined ? this.subject.settleSeconds : null
    const system = (this.#system ??= await this.subject.start(this.#directory, emulation))
    const loader = (this.#loader ??= await startLoader(system, this.#directory, emulation?.clientEnvironment))
    try {
      return { version: system.version, ...(await measure(system, loader, plan, settleSeconds)) }
    } catch (error) {
      throw system.machines.find(({ running }) => !running)?.unexpectedExitError() ?? error
    }
  }

  /** Leaves no keys for the next row, and no work for the cores. Only Quorate keeps its processes, because they need long to warm up. */
  async clear(): Promise<void> {
    const system = this.#system
    if (!(system instanceof QuorateSystem)) return this.stop()
    await system.asOperator((cache) => cache.keyspace(KEY_PREFIX).clear())
    // Compactions would otherwise take the cores from the system whose turn is next.
    const areIdle = await Promise.all(system.machines.map(({ pids }) => becomeIdle(pids, IDLE_TIMEOUT_MS)))
    if (areIdle.includes(false))
      progress(`a node is still busy after ${IDLE_TIMEOUT_MS / 1_000} s without load`)
  }

  async stop(): Promise<void> {
    await this.#loader?.close()
    await this.#system?.kill()
    this.#loader = this.#system = undefined
  }
}
