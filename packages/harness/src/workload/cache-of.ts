// The client's own interface, for workloads that need more than single operations.
import type { Cache } from '@quorate/client'
import type { WorkloadClient } from './worker.ts'

/** Throws for a client of another store: the workload has to say that it needs `quorate`. */
export function cacheOf(client: WorkloadClient): Cache {
  if (!isQuorate(client)) throw new Error('this workload needs a Quorate client')
  return client.cache
}

export function isQuorate(client: object): client is WorkloadClient & { readonly cache: Cache } {
  return 'cache' in client
}
