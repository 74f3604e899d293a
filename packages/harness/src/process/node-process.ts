// One node of this build, or of another.
import { launcher, THREADPOOL_SIZE } from '../store/quorate-serve.ts'
import { type Launch, Restartable } from './restartable.ts'

export { launcher }

export interface NodePlan {
  readonly name: string
  readonly clientAddress: string
  readonly peerAddress: string
  /** The arguments behind `quorate serve`. */
  readonly serveArguments: readonly string[]
  readonly logFile: string
  readonly environment?: Readonly<Record<string, string>>
  /** The launcher of another build. */
  readonly launcher?: string
}

export class NodeProcess extends Restartable {
  readonly plan: NodePlan
  #launcher: string
  #flags: readonly string[] = []

  constructor(plan: NodePlan) {
    super(plan.name, plan.logFile)
    this.plan = plan
    this.#launcher = plan.launcher ?? launcher
  }

  /** Makes the next start run the build of this launcher, with flags that only this build knows. */
  useLauncher(file: string, flags: readonly string[] = []): void {
    this.#launcher = file
    this.#flags = flags
  }

  protected launches(): readonly Launch[] {
    const { serveArguments, environment } = this.plan
    return [
      {
        program: process.execPath,
        arguments: [this.#launcher, 'serve', ...serveArguments, ...this.#flags],
        environment: { UV_THREADPOOL_SIZE: THREADPOOL_SIZE, ...environment },
      },
    ]
  }
}
