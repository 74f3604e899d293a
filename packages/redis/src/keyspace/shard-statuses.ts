// Reads the sizes of all shards from the status documents of the nodes.
import type { Timers } from '@quorate/runtime'
import type { Store } from '../state/store.ts'
import { backgroundTimer } from '../state/port-runtime.ts'

export interface ShardDatabaseSizes {
  readonly group: number
  /** 0 means no limit. */
  readonly databases?: readonly { readonly bytes: number }[]
}

/** How long a node may take to answer, and how long its answer is used. Many callers tend to ask at once. */
const STATUS_MS = 500

const recent = new WeakMap<Store, Promise<readonly ShardDatabaseSizes[]>>()

/** Resolves with the replicas of the nodes that answer in time. */
export function shardStatuses(store: Store, timers: Timers): Promise<readonly ShardDatabaseSizes[]> {
  let shards = recent.get(store)
  if (shards === undefined) {
    shards = fetchStatuses(store).finally(() =>
      backgroundTimer(timers, STATUS_MS, () => recent.delete(store)),
    )
    recent.set(store, shards)
  }
  return shards
}

async function fetchStatuses(store: Store): Promise<readonly ShardDatabaseSizes[]> {
  const reports = (await store.status?.({ timeout: STATUS_MS })) ?? []
  return reports.flatMap(({ status }) => (status?.['shards'] ?? []) as readonly ShardDatabaseSizes[])
}
