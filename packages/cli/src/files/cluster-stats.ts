// What the nodes' status says about an export or an import. Every token may read it; a node that is silent is left out.
import { FEATURE_PINNED_IN_PAGES } from '@quorate/protocol'
import { listNodes } from '../cluster-status.ts'
import type { Cache, CallOptions } from '../context.ts'

type StatusSource = Pick<Cache, 'status'>

/** A dead node delays a command by so many ms at most. */
const STATUS_TIMEOUT_MS = 2_000

async function nodesOf(cache: StatusSource, { signal }: CallOptions): Promise<ReturnType<typeof listNodes>> {
  return listNodes(await cache.status({ signal, timeout: STATUS_TIMEOUT_MS }).catch(() => []))
}

/** The entries with `evict: false`, locks included. */
export interface PinnedEntries {
  /** False only if every node has answered, and none has such an entry. */
  readonly mayExist: boolean
  /** Their bytes in the shards that have a replica on an older node, whose scans do not mark them. */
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

/** Resolves with a function that tells how many entries were evicted since. */
export async function countEvictions(cache: StatusSource, call: CallOptions): Promise<() => Promise<number>> {
  const read = async () =>
    (await nodesOf(cache, call)).flatMap(({ id, shards }) =>
      shards.map(({ group, evictions }) => ({ id, group, evictions })),
    )
  const before = new Map((await read()).map(({ id, group, evictions }) => [`${id} ${group}`, evictions]))
  return async () => {
    // Each replica counts from its own start, so only its own counts compare.
    const ofShards = new Map<number, number>()
    for (const { id, group, evictions } of await read()) {
      const since = evictions - (before.get(`${id} ${group}`) ?? evictions)
      if (since > (ofShards.get(group) ?? 0)) ofShards.set(group, since)
    }
    return [...ofShards.values()].reduce((sum, count) => sum + count, 0)
  }
}
