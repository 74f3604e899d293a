import type { ShardStatus } from '@quorate/node'
import { expect, test } from 'vitest'
import { listNodes } from '../../src/cluster/cluster-status.ts'
import { fullPinnedQuotas, fullShards } from '../../src/doctor/pinned-checks.ts'
import { infoWith } from '../support/cluster-info.ts'
import { answered, nodeStatus, shardMap, shardStatus } from '../support/reports.ts'

const MIB = 2 ** 20

/** Describes one node with eight shards and a size limit of 256 MiB. The first shards have these contents. */
function infoOf(...contents: Partial<ShardStatus>[]) {
  const shards = Array.from({ length: 8 }, (_, at) =>
    shardStatus(at + 1, 'leader', { voters: ['n1'], slots: 2_048, bytesMax: 32 * MIB, ...contents[at] }),
  )
  const hosts = shards.map(() => ['n1'])
  const nodes = listNodes([answered(nodeStatus('n1', shards))])
  return infoWith({ nodes, map: shardMap(hosts, ['n1']) })
}

const findingsFor = (...contents: Partial<ShardStatus>[]) => fullPinnedQuotas(infoOf(...contents))

test("doctor names a shard whose pinned entries fill their part of the shard's share", () => {
  expect(findingsFor({}, { pinnedBytes: 3.125 * MIB })).toEqual([
    {
      level: 'wrong',
      what: 'locks and entries with evict: false use 3.1 MiB of their 3.2 MiB in shard 2',
      means: expect.stringContaining("a tenth of the shard's share of the size limit, 32 MiB"),
      do: expect.stringMatching(/more hash tags; .* quorate rebalance set --max-bytes 500MiB$/),
    },
  ])
})

test('doctor advises before pinned entries are refused, and names one limit for all shards', () => {
  expect(
    findingsFor({ pinnedBytes: 2.5 * MIB }, { pinnedBytes: 2.75 * MIB }, { pinnedBytes: 3 * MIB }),
  ).toEqual(
    [2, 3].map((group) =>
      expect.objectContaining({
        level: 'advice',
        what: expect.stringContaining(`shard ${group}`),
        do: expect.stringContaining('--max-bytes 480MiB'),
      }),
    ),
  )
})

test('doctor counts no pinned entries of a Redis database, or of a cluster without a limit', () => {
  const databases = [{ database: 16, bytes: 50 * MIB, bytesMax: 128 * MIB }]
  expect(findingsFor({ pinnedBytes: 51 * MIB, databases }, { pinnedBytes: 9 * MIB, bytesMax: 0 })).toEqual([])
})

test('doctor names a shard that fills up only if it evicts nothing', () => {
  const [policy, databases] = [
    'noeviction',
    [{ database: 16, bytes: 50 * MIB, bytesMax: 128 * MIB }],
  ] as const
  const info = infoOf(
    { bytes: 32 * MIB },
    { policy, bytes: 32 * MIB },
    { policy, bytes: 26 * MIB },
    { policy, bytes: 51 * MIB, databases },
  )
  expect(fullShards(info)).toMatchObject([
    { level: 'wrong', what: 'shard 2 uses 32 MiB of its 32 MiB', do: expect.stringContaining('512MiB') },
    { level: 'advice', what: 'shard 3 uses 26 MiB of its 32 MiB' },
  ])
})
