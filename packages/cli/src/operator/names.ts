// Finds what people name: nodes in any letter case, shards, labels.
import type { ClusterView, NodeView, ShardMap } from '@quorate/client'
import { META_GROUP } from '@quorate/protocol'
import { InvalidArgumentError } from 'commander'
import { closestMatch } from '../config/closest-match.ts'
import { UsageError } from '../exit-code.ts'

/** @throws UsageError that names the node which was probably meant. */
export function resolveNode({ nodes }: Pick<ClusterView, 'nodes'>, input: string): NodeView {
  const exact = nodes.find(({ name, dirId }) => name === input || dirId === input)
  // Two names may differ in their letter case alone.
  const [alike, ...others] = nodes.filter(({ name }) => name.toLowerCase() === input.toLowerCase())
  const found = exact ?? (others.length === 0 ? alike : undefined)
  if (found !== undefined) return found
  const names = nodes.map(({ name }) => name)
  const suggestion = closestMatch(input, names)
  throw new UsageError(
    `there is no node "${input}"`,
    suggestion === null ? `the nodes are ${names.join(', ')}` : `did you mean ${suggestion}?`,
  )
}

/** Parses the number of a shard. `meta` is the group that keeps the shard map. */
export function parseShard(text: string): number {
  if (text.toLowerCase() === 'meta') return META_GROUP
  if (!/^\d{1,9}$/.test(text)) throw new InvalidArgumentError('Expected a shard number, or meta.')
  return Number(text)
}

/** @throws UsageError if the map has no such shard. */
export function checkShard({ groups }: ShardMap, shard: number): void {
  const known = groups.map(({ group }) => group)
  if (known.includes(shard)) return
  throw new UsageError(
    `there is no shard ${shard}`,
    `the shards are ${formatRanges(known.slice(1))}, and meta`,
  )
}

/** Formats ascending numbers: `1 to 7, 9`. The ids of retired shards are missing. */
function formatRanges(numbers: readonly number[]): string {
  const runs: [number, number][] = []
  for (const number of numbers) {
    const last = runs.at(-1)
    if (last?.[1] === number - 1) last[1] = number
    else runs.push([number, number])
  }
  return runs.map(([first, last]) => (first === last ? String(first) : `${first} to ${last}`)).join(', ')
}

/** Parses `3=n1,n2,n4`: who shall host a shard. */
export function parseMove(text: string): { readonly group: number; readonly nodes: readonly string[] } {
  const [, shard = '', nodes = ''] = /^\s*([^=]*?)\s*=\s*(.+?)\s*$/.exec(text) ?? []
  if (nodes === '') throw new InvalidArgumentError('Expected SHARD=NODE,NODE,..., such as 3=n1,n2,n4.')
  return { group: parseShard(shard), nodes: nodes.split(/[\s,]+/).filter((name) => name !== '') }
}

/**
 * Parses labels as people type them: `zone=a`, `Zone = a`, `zone=a,host=h1`. A label without a value is taken away: `zone=`, or `zone-` as
 * for kubectl. Names become small letters.
 */
export function parseLabels(words: readonly string[]): Readonly<Record<string, string | null>> {
  const parts = words
    .join(' ')
    .replaceAll(/\s+=/g, '=')
    // What follows a sign is its value, unless it has a sign of its own.
    .replaceAll(/=\s+(?=[^\s=,]+(?:[\s,]|$))/g, '=')
    .split(/[\s,]+/)
    .filter((part) => part !== '')
  const labels = parts.map((part): readonly [string, string | null] => {
    const [, name = '', sign, value = ''] = /^([\w./-]*?\w)(?:(=)(.*)|-)$/.exec(part) ?? []
    if (name === '')
      throw new UsageError(
        `"${part}" is not a valid label`,
        'use zone=a to set a label, or zone= to remove it',
      )
    return [name.toLowerCase(), sign === undefined || value === '' ? null : value]
  })
  if (labels.length === 0)
    throw new UsageError('no label specified', 'use zone=a to set a label, or zone= to remove it')
  return Object.fromEntries(labels)
}
