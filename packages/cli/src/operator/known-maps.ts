// Fetches the shard maps of the surviving nodes before the meta group is recovered from a single replica.
import type { MapNode, ShardMap } from '@quorate/protocol'
import { messageOf } from '@quorate/runtime'
import type { ConnectAccess, CliContext } from '../context.ts'

/** A short timeout is enough, because a live node responds within milliseconds. */
const CONNECT_TIMEOUT_MS = 3_000

export interface SilentNode {
  readonly name: string
  readonly reason: string
}

export interface KnownMaps {
  readonly maps: readonly ShardMap[]
  /** The nodes that did not return their map, with the reasons. */
  readonly silent: readonly SilentNode[]
}

/** Queries the nodes in `map`, and any further nodes that appear in the newer maps they return. Nodes named in `excluded` are skipped. */
export async function fetchKnownMaps(
  context: Pick<CliContext, 'connect' | 'signal'>,
  map: ShardMap,
  excluded: readonly string[],
  access: ConnectAccess,
): Promise<KnownMaps> {
  const answers = new Map<string, ShardMap | string>()
  for (let known = map; ;) {
    const nodes = known.nodes.filter(({ name, dirId }) => !excluded.includes(name) && !answers.has(dirId))
    const maps = [...answers.values()].flatMap((one) => (typeof one === 'string' ? [] : one))
    if (nodes.length === 0) {
      const silent = known.nodes.flatMap(({ dirId, name }) => {
        const reason = answers.get(dirId)
        return typeof reason === 'string' ? { name, reason } : []
      })
      return { maps, silent }
    }
    const found = await Promise.all(nodes.map((node) => fetchMap(context, node, access)))
    for (const [at, { dirId }] of nodes.entries()) answers.set(dirId, found[at] ?? 'the node was not queried')
    for (const one of found) if (typeof one !== 'string' && one.epoch > known.epoch) known = one
  }
}

/** Resolves with the node's shard map, or with an error message if the node does not respond. */
async function fetchMap(
  context: Pick<CliContext, 'connect' | 'signal'>,
  node: MapNode,
  access: ConnectAccess,
): Promise<ShardMap | string> {
  try {
    const cache = await context.connect([node.clientAddress], {
      members: [node],
      timeout: CONNECT_TIMEOUT_MS,
      signal: context.signal,
      ...access,
    })
    const map = cache.shardMap()
    await cache.close()
    return map
  } catch (error) {
    if (error instanceof Error && 'outcome' in error) return messageOf(error)
    throw error
  }
}
