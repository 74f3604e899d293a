// Clients that stay open after their last step, so that `recover` sees the state in which the faults have left them.
import type { Clients, ClientsOptions } from './clients.ts'
import type { Step, Worker } from './worker.ts'
import type { WorkloadContext } from './workload.ts'

export interface LastingClients extends Pick<Clients, 'once'> {
  /** Waits for the steps in progress, and begins no other. */
  stop(): Promise<void>
  /** Returns the workers whose clients have not crashed. */
  survivors(): Worker[]
  close(): Promise<void>
}

/** Each client gets a host. */
export async function repeatAndLast(
  context: WorkloadContext,
  name: string,
  step: Step,
  options: ClientsOptions,
): Promise<LastingClients> {
  /** The latest step of each worker. That of a crashed client never ends. */
  const steps = new Map<Worker, Promise<unknown>>()
  let isStopped = false
  const trackedStep: Step = async (worker) => {
    if (!isStopped) await steps.set(worker, step(worker)).get(worker)
  }
  const clients = await context.repeat(name, trackedStep, { ...options, hasHosts: true })
  const survivors = (): Worker[] => [...steps.keys()].filter(({ host }) => host?.isKilled !== true)
  return {
    survivors,
    stop: async () => {
      isStopped = true
      await Promise.all(survivors().map(async (worker) => steps.get(worker)))
    },
    once: (task) => clients.once(task),
    close: () => clients.stop(),
  }
}
