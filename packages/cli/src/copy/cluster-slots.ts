// Reads the reply to CLUSTER SLOTS.
import { formatAddress, type RedisUrl } from './redis-url.ts'
import { listOf, type RespReply, textOf } from './resp.ts'

export interface ClusterShard {
  /** The primary, and then its replicas. */
  readonly nodes: readonly [RedisUrl, ...RedisUrl[]]
  /** The primary's port and id. It leaves out the host, which each node may name differently. */
  readonly primaryId: string
  /** Sorted. Both ends are included. */
  readonly ranges: readonly (readonly [first: number, last: number])[]
}

/** `seed` is the URL that the user has given. The shards are sorted by their slots. */
export function shardsOf(reply: RespReply, seed: RedisUrl): ClusterShard[] {
  const urlOf = (node: RespReply | undefined): RedisUrl => {
    const [host, port] = listOf(node)
    // A node that does not know its own address leaves the host out.
    return { ...seed, host: textOf(host ?? '') || seed.host, port: Number(port), clusterHost: seed.host }
  }
  const rows = listOf(reply)
    .map(listOf)
    .toSorted(([one], [other]) => Number(one) - Number(other))
  return [...Map.groupBy(rows, ([, , primary]) => formatAddress(urlOf(primary))).values()].map((own) => {
    const [, , primary, ...replicas] = own[0] ?? []
    return {
      nodes: [urlOf(primary), ...replicas.map(urlOf)],
      primaryId: JSON.stringify(listOf(primary).slice(1, 3)),
      ranges: own.map(([first, last]) => [Number(first), Number(last)]),
    }
  })
}

/** The result changes when a slot moves, or a primary is replaced. */
export const slotMapOf = (shards: readonly ClusterShard[]): string =>
  shards.map(({ primaryId, ranges }) => `${primaryId}${ranges.join()}`).join()
