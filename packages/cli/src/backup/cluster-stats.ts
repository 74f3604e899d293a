// Extracts the statistics that backup, export and import need from the nodes' status, which any token may read. Unreachable nodes are skipped.
//
// Nodes of 0.3.0 and older do not report `evict: false`, and the export warns you if they have such entries.
import { type CallOptions, listNodes } from '@quorate/inspection'
import { FEATURE_PINNED_IN_PAGES } from '@quorate/protocol'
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

/** A summary of the entries with `evict: false`, including locks. */
export interface PinnedEntries {
  /** False only if every node responded and none has a pinned entry. */
  readonly mayExist: boolean
  /** The total size of pinned entries that a scan may not flag as pinned, because their shard has a replica on an older node. */
  readonly unmarkedBytes: number
}

export async function pinnedEntriesOf(cache: StatusSource, call: CallOptions): Promise<PinnedEntries> {
  const nodes = await nodesOf(cache, call)
  let mayExist = nodes.length === 0
  const unmarked = new Map<number, number>()
  for (const node of nodes) {
    if (node.state === 'unreachable') mayExist = true
    else {
      const marks = ((node.features ?? 0) & FEATURE_PINNED_IN_PAGES) !== 0
      for (const { group, pinnedBytes } of node.shards) {
        mayExist ||= pinnedBytes > 0
        if (!marks && pinnedBytes > (unmarked.get(group) ?? 0)) unmarked.set(group, pinnedBytes)
      }
    }
  }
  return { mayExist, unmarkedBytes: [...unmarked.values()].reduce((sum, bytes) => sum + bytes, 0) }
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
