// What the command line says about room: the advice of `doctor`, the warnings before a change, and the total size.
import type { ClusterView } from '@quorate/client'
import type { ShardStatus } from '@quorate/node'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { cacheTotals } from '../../src/cluster/cache-totals.ts'
import { listNodes } from '../../src/cluster/cluster-status.ts'
import { crowdedShards, describeRoom, roomHintOf } from '../../src/doctor/room-checks.ts'
import { diskWarnings } from '../../../cli/src/operator/capacity.ts'
import { totalsTable } from '../../../cli/src/operator/cluster-tables.ts'
import { explainEvictions } from '../../../cli/src/operator/evictions.ts'
import { sizesOf } from '../../../cli/src/operator/sizes.ts'
import { infoWith, soundView } from '../support/cluster-info.ts'
import { answered, nodeStatus, shardMap, shardStatus } from '../support/reports.ts'

const MIB = 2 ** 20
const maxBytes = 256 * MIB
const groups = [1, 2, 3, 4, 5, 6, 7, 8]
const full = { bytes: 32 * MIB, evictions: 9 }
const tagged = { ...full, largestSlot: { slot: 77, bytes: 31 * MIB } }

/** Eight shards with 32 MiB of quota each, on one or two sets of three nodes. Each disk has `diskMib` beside its reserve. */
function cluster(
  contentOf: (group: number) => Partial<ShardStatus>,
  { sets = 1, diskMib = 768, machineBoot = '' } = {},
) {
  const names = Array.from({ length: 3 * sets }, (_, at) => `n${at + 1}`)
  const hostsOf = (group: number) => names.slice(3 * (group % sets)).slice(0, 3)
  const reports = names.map((name) => {
    const shards = groups
      .filter((group) => hostsOf(group).includes(name))
      .map((group) =>
        shardStatus(group, hostsOf(group)[0] === name ? 'leader' : 'follower', {
          voters: hostsOf(group),
          slots: 2_048,
          bytes: 0,
          evictions: 0,
          bytesMax: 32 * MIB,
          ...contentOf(group),
        }),
      )
    const freeBytes = shards.reduce((free, { bytes }) => free - bytes, (diskMib + 10) * MIB)
    return answered({
      ...nodeStatus(name, shards),
      maxBytes,
      machineBoot: machineBoot || name,
      disk: { freeBytes, reserveBytes: 10 * MIB },
    })
  })
  return infoWith({
    nodes: listNodes(reports),
    map: shardMap(groups.map(hostsOf), names),
    view: { maxBytes },
  })
}

const overview = ({ nodes }: ReturnType<typeof cluster>, view: Partial<ClusterView>) => ({
  nodes,
  sizes: sizesOf(nodes),
  view: { ...soundView, ...view },
})

test('doctor names a shard that evicts in a cluster with room, its tag, and a higher weight', () => {
  const info = cluster((group) => (group === 8 ? tagged : {}))
  expect(crowdedShards({ ...info, hashTags: new Map([[77, '{app}']]) })).toEqual([
    {
      level: 'advice',
      what: 'shard 8 evicts at 32 MiB, although the cluster holds only 32 MiB of 256 MiB',
      means: expect.stringContaining('the hash tag {app} keeps 31 MiB'),
      do: 'give the shard more slots: quorate shard weight 8 2.4',
    },
  ])
  expect(crowdedShards(cluster(() => full))).toEqual([])
})

test('doctor does not report a nearly full shard that has not evicted since its quota grew', () => {
  const cured = { ...tagged, bytesMaxAtEviction: 16 * MIB }
  expect(crowdedShards(cluster((group) => (group === 8 ? cured : {})))).toEqual([])
})

test('the advised weight doubles the room, however much the arriving slots hold', async () => {
  await fc.assert(
    fc.property(fc.nat(24 * MIB), (bytes) => {
      const [finding] = crowdedShards(cluster((group) => (group === 8 ? tagged : { bytes })))
      const weight = Number(/weight 8 (.+)/.exec(finding?.do ?? '')?.[1])
      const share = weight / (7 + weight)
      expect(share * maxBytes - (8 * share - 1) * bytes).toBeGreaterThanOrEqual(64 * MIB - 1)
    }),
  )
})

test('doctor advises a higher limit if a weight would make another large tag evict', () => {
  const info = cluster((group) => (group >= 7 ? { ...tagged, evictions: group - 7 } : {}))
  expect(crowdedShards(info).map((finding) => finding.do)).toEqual([
    expect.stringContaining('--max-bytes 512MiB'),
  ])
})

test('doctor names twice the limit once a full cluster has twice the nodes', () => {
  expect(describeRoom(roomHintOf(cluster(() => full)))).toMatch(/about 256 MiB on disk.*add nodes/)
  expect(roomHintOf(cluster(() => full, { sets: 2 }))).toMatchObject({
    command: 'quorate rebalance set --max-bytes 512MiB',
    maxBytesOnDisk: 512 * MIB,
  })
  expect(roomHintOf(cluster(() => ({}), { sets: 2 }))).toBeNull()
  expect(roomHintOf(cluster(() => full, { sets: 2, machineBoot: 'shared' })).command).toBeNull()
})

test('a size limit beyond the disks brings a warning', () => {
  const info = cluster(() => full)
  const warningsAt = (limit: number) => diskWarnings(overview(info, { maxBytes: limit }), { maxBytes: limit })
  expect(warningsAt(96 * MIB)).toEqual([])
  expect(warningsAt(96 * 1_024 * MIB)).toEqual([expect.stringContaining('about 256 MiB, not 96 GiB')])
})

test('a drain onto a disk that is too small brings a warning', () => {
  const next = [1, 3].map((group) => ({
    group,
    nodes: ['n1', 'n5', 'n6'],
    coming: ['n1'],
    going: ['n4'],
    why: 'drain' as const,
  }))
  const warningsAt = (diskMib: number) =>
    diskWarnings(
      overview(
        cluster(() => full, { sets: 2, diskMib }),
        { next },
      ),
      { drain: ['n4'] },
    )
  expect(warningsAt(768)).toEqual([])
  expect(warningsAt(180)).toEqual([expect.stringContaining('n1 may fill up: it will receive 64 MiB')])
})

test('slot moves without a complete forecast do not promise that nothing is evicted', () => {
  const view = { ...soundView, maxBytes, slots: { left: 5 } } as ClusterView
  const none = { maxBytesLeast: 0, bytes: 0, entries: 0, ms: 0 }
  for (const known of [
    { forecast: { ...none, unknownShards: [1] } },
    { forecast: { ...none, peakBytes: MIB } },
  ])
    expect(explainEvictions({ ...view, ...known })).toEqual([expect.stringContaining('may be evicted')])
})

test('the totals say what the cache and each database in use may hold', () => {
  const database = { database: 16, bytes: 120 * MIB, bytesMax: 128 * MIB }
  const { nodes, map } = cluster((group) =>
    group === 6 ? { bytes: database.bytes, databases: [database] } : {},
  )
  expect(totalsTable(cacheTotals(nodes, map), false)).toMatch(
    /^\d+ +120 MiB +-.*\ncache: 0 B of 256 MiB\nRedis database 0: 120 MiB of 128 MiB\n$/m,
  )
})
