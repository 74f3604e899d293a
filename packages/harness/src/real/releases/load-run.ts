// Runs this build's clients. Future builds import this module by path for their upgrade test (released-load.ts), so the interface of
// `LoadRun` may not change. If this file moves, released-build.ts must also know the path that it has in the last release.
import { createSeededRandom } from '@quorate/runtime'
import type { Clients } from '../../shared/workload/clients.ts'
import { openContext } from '../../shared/workload/context.ts'
import type { Operation } from '../../shared/history/history.ts'
import { OperationGenerator, type WorkloadShape } from '../../shared/history/plan.ts'
import { connectQuorate } from '../../shared/store/quorate-client.ts'
import type { Step } from '../../shared/workload/worker.ts'

export interface LoadOptions {
  readonly endpoints: readonly string[]
  readonly clients: number
  /** Only the keys of this workload shape are used. The clients of all builds operate on the same keys. */
  readonly shape: WorkloadShape
  /** The prefix of the client names. */
  readonly name: string
}

/** @public */
export class LoadRun {
  readonly history: Operation[] = []
  readonly #options: LoadOptions
  #clients: Clients | null = null

  constructor(options: LoadOptions) {
    this.#options = options
  }

  async start(): Promise<void> {
    const { endpoints, clients, shape, name } = this.#options
    const planners = new Map<string, OperationGenerator>()
    const step: Step = async ({ name: client, random, run }) => {
      const planner = planners.get(client) ?? new OperationGenerator(client, shape, random)
      planners.set(client, planner)
      const { key, seen } = await run(planner.next())
      if (seen !== null) planner.saw(key, seen)
    }
    const { context } = openContext({
      store: {},
      machines: [],
      clients,
      random: createSeededRandom(process.pid),
      connect: () => connectQuorate(endpoints),
      record: (operation) => void this.history.push(operation),
    })
    this.#clients = await context.repeat(name, step, { thinkMs: shape.thinkMsMean })
  }

  /** Waits for the operations in flight, and closes the clients. */
  async stop(): Promise<void> {
    await this.#clients?.stop()
  }
}
