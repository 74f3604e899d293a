// What the nodes' status says about an export or an import. Every token may read it; a node that is silent is left out.
import { listNodes, summariseShards } from '../cluster-status.ts'
import type { Cache, CallOptions } from '../context.ts'

type Asked = Pick<Cache, 'status'>

/** A dead node delays a command by so many ms at most. */
const STATUS_MS = 2_000

async function nodesOf(cache: Asked, { signal }: CallOptions): Promise<ReturnType<typeof listNodes>> {
  return listNodes(await cache.status({ signal, timeout: STATUS_MS }).catch(() => []))
}

/** Resolves with the bytes of all entries with `evict: false`. A scan does not show which entries these are. */
export async function pinnedBytesOf(cache: Asked, call: CallOptions): Promise<number> {
  const nodes = await nodesOf(cache, call)
  const replicaOf = (node: string | null, group: number) =>
    nodes.find(({ id }) => id === node)?.shards.find((replica) => replica.group === group)
  return summariseShards(nodes).reduce(
    (sum, { leader, group }) => sum + (replicaOf(leader, group)?.pinnedBytes ?? 0),
    0,
  )
}

/** Resolves with a function that tells how many entries were evicted since. */
export async function countEvictions(cache: Asked, call: CallOptions): Promise<() => Promise<number>> {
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
