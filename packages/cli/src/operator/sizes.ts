// Bytes of shards, from what the nodes report, and how people read bytes and times.
import type { MoveView } from '@quorate/client'
import { type ListedNode, summariseShards } from '../cluster-status.ts'

export interface Sizes {
  /** Bytes of one copy of a shard, as its leader counts them; 0 if nobody tells. */
  readonly ofShard: (group: number) => number
  /** Bytes of all replicas on a node. */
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

/** Returns how much the moves copy: each node that comes gets a whole copy. */
export const bytesToCopy = (moves: readonly MoveView[], { ofShard }: Sizes): number =>
  moves.reduce((sum, { group, coming }) => sum + coming.length * ofShard(group), 0)

const units = ['B', 'kB', 'MB', 'GB', 'TB'] as const

/** Formats bytes for people: `950 B`, `1.2 MB`, `120 MB`. */
export function humanBytes(bytes: number): string {
  const step = Math.min(units.length - 1, Math.floor(Math.log10(Math.max(1, bytes)) / 3))
  const count = bytes / 1000 ** step
  return `${count < 10 && step > 0 ? count.toFixed(1) : count.toFixed(0)} ${units[step]}`
}

/** Formats a time that is only estimated: `8 s`, `3 min`, `2.5 h`. */
export function humanDuration(ms: number): string {
  if (ms < 90_000) return `${Math.max(1, Math.round(ms / 1000))} s`
  return ms < 5_400_000 ? `${Math.round(ms / 60_000)} min` : `${(ms / 3_600_000).toFixed(1)} h`
}

/** Returns `1 shard`, `2 shards`, `2 keys`, `2 entries`. */
export const pluralize = (count: number, one: string): string =>
  `${count} ${count === 1 ? one : `${one.replace(/(?<![aeiou])y$/, 'ie')}s`}`

/** Returns `4800 a second`. */
export const perSecond = (count: number, ms: number): string =>
  `${Math.round((count * 1000) / Math.max(1, ms))} per second`

/** Formats counts below each other, each with what it counts. Only the first one is shown if it is 0. */
export function formatCounts(lines: readonly (readonly [count: number, what: string])[]): string {
  const width = Math.max(...lines.map(([count]) => String(count).length))
  return lines
    .filter(([count], at) => at === 0 || count > 0)
    .map(([count, what]) => `${String(count).padStart(width)} ${what}\n`)
    .join('')
}
