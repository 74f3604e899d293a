// Orders of an operator, given while other faults go on.
import type { Cache } from '@quorate/client'
import { QuorateError } from '@quorate/protocol'
import { isQuorate } from '../workload/cache-of.ts'
import type { RealContext } from './nemesis.ts'

/** Resolves with null while there is nobody to connect to. */
export async function connectCache({ store, lab }: RealContext): Promise<Cache | null> {
  try {
    const client = await store.connect(lab.machines)
    return isQuorate(client) ? client.cache : null
  } catch (error) {
    return unlessRefused(error)
  }
}

/** What the cluster cannot do under faults it may do a moment later. */
export function unlessRefused(error: unknown): null {
  if (error instanceof QuorateError) return null
  throw error
}
