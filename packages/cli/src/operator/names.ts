// Resolves user input: node names (case-insensitively), shards and labels.
import type { ClusterView, NodeView, ShardMap } from '@quorate/client'
import { META_GROUP } from '@quorate/protocol'
import { closestMatch } from '@quorate/runtime'
import { InvalidArgumentError } from 'commander'
import { UsageError } from '../exit-code.ts'

/** @throws UsageError if there is no such node, with the closest name as a suggestion. */
export function resolveNode({ nodes }: Pick<ClusterView, 'nodes'>, input: string): NodeView {
  const exact = nodes.find(({ name, dirId }) => name === input || dirId === input)
  // Accept a case-insensitive match only if it is unique, because two names may differ only in case.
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

/** Parses a shard number, or `meta` for the group that stores the shard map. */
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

/** Formats ascending numbers as ranges, such as `1 to 7, 9`. Gaps occur where shards have been retired. */
function formatRanges(numbers: readonly number[]): string {
  const runs: [number, number][] = []
  for (const number of numbers) {
    const last = runs.at(-1)
    if (last?.[1] === number - 1) last[1] = number
    else runs.push([number, number])
  }
  return runs.map(([first, last]) => (first === last ? String(first) : `${first} to ${last}`)).join(', ')
}

/** Parses `3=n1,n2,n4` into a shard and the nodes that should host it. */
export function parseMove(text: string): { readonly group: number; readonly nodes: readonly string[] } {
  const [, shard = '', nodes = ''] = /^\s*([^=]*?)\s*=\s*(.+?)\s*$/.exec(text) ?? []
  if (nodes === '') throw new InvalidArgumentError('Expected SHARD=NODE,NODE,..., such as 3=n1,n2,n4.')
  return { group: parseShard(shard), nodes: nodes.split(/[\s,]+/).filter((name) => name !== '') }
}

/**
 * Parses labels such as `zone=a`, `Zone = a` or `zone=a,host=h1`. Both `zone=` and kubectl-style `zone-` remove a label. Label names are
 * lowercased.
 */
export function parseLabels(words: readonly string[]): Readonly<Record<string, string | null>> {
  const parts = words
    .join(' ')
    .replaceAll(/\s+=/g, '=')
    // Treat the word after `= ` as the value, unless it contains its own `=` and so starts the next label.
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
