// Which groups `quorate recover` takes where another node has a copy as well.
import { emptyShardMap, type ShardMap } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { selectGroups } from '../../src/commands/recover.ts'
import type { CliCache } from '../../src/context.ts'
import { fetchKnownMaps } from '../../src/operator/known-maps.ts'

const lost = (group: number, others: readonly string[] = []) => ({
  group,
  incarnation: group + 1,
  obstacle: null,
  lastTerm: 1,
  lastIndex: 9,
  others,
})
const groups = [lost(0), lost(1), lost(2, ['n4'])]

test('recover --dry-run lists all groups without a majority, and a real recovery needs their names', () => {
  expect(selectGroups(groups, { dryRun: true })).toEqual(groups)
  expect(() => selectGroups(groups, {})).toThrow('shard 2 has a copy on n4 as well')
  expect(selectGroups(groups, { shards: ['META,2'] })).toEqual([groups[0], groups[2]])
  expect(() => selectGroups(groups, { shards: ['7'] })).toThrow('shard 7 still has a majority')
})

test('recover asks every live node for its map, including nodes that only other nodes know', async () => {
  const nodesOf = (...names: readonly string[]) =>
    names.map((name) => ({ name, dirId: name, clientAddress: `${name}:1`, peerAddress: `${name}:2` }))
  const mapOf = (epoch: number, ...names: readonly string[]): ShardMap => ({
    ...emptyShardMap('a cluster'),
    epoch,
    nodes: nodesOf(...names),
  })
  const maps: Readonly<Record<string, ShardMap>> = {
    'n4:1': mapOf(7, 'n1', 'n2', 'n4', 'n5'),
    'n5:1': mapOf(9, 'n1', 'n4', 'n5', 'n6', 'n7'),
    'n6:1': mapOf(8, 'n1', 'n4', 'n5', 'n6'),
  }
  const context = {
    signal: new AbortController().signal,
    connect: async ([address = '']: readonly string[], { members }) => {
      // In a container, only the member's peer address leads to it.
      expect(members).toMatchObject([{ clientAddress: address, peerAddress: address.replace(':1', ':2') }])
      const map = maps[address]
      if (map === undefined) throw Object.assign(new Error('nobody listens'), { outcome: 'not-done' })
      return { shardMap: () => map, close: async () => {} } as unknown as CliCache
    },
  }
  const known = await fetchKnownMaps(context, mapOf(5, 'n1', 'n2', 'n3', 'n4', 'n5'), ['n1', 'n2'], {})
  // n3 does not answer either, and has been removed since.
  expect({ epochs: known.maps.map(({ epoch }) => epoch), silent: known.silent }).toEqual({
    epochs: [7, 9, 8],
    silent: [{ name: 'n7', reason: 'nobody listens' }],
  })
})
