// Computes shard sizes from the nodes' reports, and formats counts and rates.
import type { MoveView } from '@quorate/client'
import { type ListedNode, summariseShards } from '@quorate/inspection'

export interface Sizes {
  /** The size in bytes of one replica of a shard, as reported by its leader, or 0 if unknown. */
  readonly ofShard: (group: number) => number
  /** The total size in bytes of all replicas on a node. */
  readonly onNode: (name: string) => number
}

export function sizesOf(nodes: readonly ListedNode[]): Sizes {
  const shards = new Map(summariseShards(nodes).map(({ group, bytes }) => [group, bytes]))
  const ofShard = (group: number): number => shards.get(group) ?? 0
  return {
    ofShard,
    onNode: (name) =>
      nodes
        .filter(({ id }) => id === name)
        .flatMap((node) => node.shards)
        .reduce((sum, { group }) => sum + ofShard(group), 0),
  }
}

/** Counts each new replica once, because the later steps of a shard repeat the new nodes of its earlier steps. */
export function bytesToCopy(moves: readonly MoveView[], { ofShard }: Sizes): number {
  const replicas = new Map(
    moves.flatMap(({ group, coming }) => coming.map((node) => [`${group} ${node}`, group] as const)),
  )
  return [...replicas.values()].reduce((sum, group) => sum + ofShard(group), 0)
}

/** Formats a rate, such as `4800 per second`. */
export const perSecond = (count: number, ms: number): string =>
  `${Math.round((count * 1000) / Math.max(1, ms))} per second`

/** Formats one right-aligned count per line, followed by its label. Lines with a count of 0 are omitted, except for the first. */
export function formatCounts(lines: readonly (readonly [count: number, what: string])[]): string {
  const width = Math.max(...lines.map(([count]) => String(count).length))
  return lines
    .filter(([count], at) => at === 0 || count > 0)
    .map(([count, what]) => `${String(count).padStart(width)} ${what}\n`)
    .join('')
}
