// Access to the full Quorate client API, for workloads that need more than single operations.
import type { Cache } from '@quorate/client'
import type { Batcher } from '@quorate/redis'
import { type QuorateWorkload, isQuorate } from '../store/quorate-client.ts'
import type { WorkloadClient } from '../store/client.ts'

/** Throws if the client belongs to another store, so the workload must declare that it needs the feature `quorate`. */
export const cacheOf = (client: WorkloadClient): Cache => quorateOf(client).cache

/** Throws as `cacheOf` does. */
export const batcherOf = (client: WorkloadClient): Batcher => quorateOf(client).batcher

function quorateOf(client: WorkloadClient): QuorateWorkload {
  if (!isQuorate(client)) throw new Error('this workload needs a Quorate client')
  return client
}
