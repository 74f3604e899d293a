// Extracts the statistics that backup, restore, export and import need from the nodes' status, which any token may read. Unreachable nodes are skipped.
import { cacheTotals, type CallOptions, listNodes } from '@quorate/inspection'
import type { CliCache } from '../context.ts'

type StatusSource = Pick<CliCache, 'status'>

/** Limits how long a dead node can delay the command. */
const STATUS_TIMEOUT_MS = 2_000

export async function nodesOf(
  cache: StatusSource,
  { signal }: CallOptions,
): Promise<ReturnType<typeof listNodes>> {
  return listNodes(await cache.status({ signal, timeout: STATUS_TIMEOUT_MS }).catch(() => []))
}

/** Resolves with the limit in bytes, or 0 for no limit. Only if no node answers is it the limit with which the cluster was created. */
export async function fetchSizeLimit(
  cache: Pick<CliCache, 'status' | 'shardMap'>,
  call: CallOptions,
): Promise<number> {
  return cacheTotals(await nodesOf(cache, call), cache.shardMap()).maxBytes
}

/** Resolves with false only if every node has responded, and none has a lock or another entry with `evict: false`. */
export async function mayHavePinnedEntries(cache: StatusSource, call: CallOptions): Promise<boolean> {
  const nodes = await nodesOf(cache, call)
  return (
    nodes.length === 0 ||
    nodes.some(
      ({ state, shards }) => state === 'unreachable' || shards.some(({ pinnedBytes }) => pinnedBytes > 0),
    )
  )
}

/** Resolves with a function that returns the number of evictions since this call. */
export async function countEvictions(cache: StatusSource, call: CallOptions): Promise<() => Promise<number>> {
  const read = async () =>
    (await nodesOf(cache, call)).flatMap(({ id, shards }) =>
      shards.map(({ group, evictions }) => ({ id, group, evictions })),
    )
  const before = new Map((await read()).map(({ id, group, evictions }) => [`${id} ${group}`, evictions]))
  return async () => {
    // Each replica's counter starts when the replica does, so compare it only with its own earlier value.
    const ofShards = new Map<number, number>()
    for (const { id, group, evictions } of await read()) {
      const since = evictions - (before.get(`${id} ${group}`) ?? evictions)
      if (since > (ofShards.get(group) ?? 0)) ofShards.set(group, since)
    }
    return [...ofShards.values()].reduce((sum, count) => sum + count, 0)
  }
}
