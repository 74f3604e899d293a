// Access to the full Quorate client API, for workloads that need more than single operations.
import type { Cache } from '@quorate/client'
import type { WorkloadClient } from './worker.ts'

/** Throws if the client belongs to another store, so the workload must declare that it needs the feature `quorate`. */
export function cacheOf(client: WorkloadClient): Cache {
  if (!isQuorate(client)) throw new Error('this workload needs a Quorate client')
  return client.cache
}

export function isQuorate(client: object): client is WorkloadClient & { readonly cache: Cache } {
  return 'cache' in client
}
