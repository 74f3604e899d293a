// What the workloads of a run share.
import { startClients } from './clients.ts'
import type { WorkloadContext } from './workload.ts'

export interface OpenContext {
  readonly context: WorkloadContext
  /** Throws what a step of a workload has thrown: then its client does nothing any more. */
  readonly check: () => void
}

export function openContext(parts: Omit<WorkloadContext, 'repeat'>): OpenContext {
  const errors: unknown[] = []
  const failed = (error: unknown): void => void errors.push(error)
  return {
    context: {
      ...parts,
      repeat: (name, step, options) => startClients({ ...parts, failed }, name, step, options),
    },
    check: () => {
      if (errors.length > 0) throw errors[0]
    },
  }
}
