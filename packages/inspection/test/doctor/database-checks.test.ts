// `quorate doctor` names the slot moves that separate busy databases.
import { pinnedDatabases } from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { summariseShards } from '../../src/cluster/cluster-status.ts'
import { runChecks } from '../../src/doctor/examine.ts'
import { FakeAdmin } from '../support/fake-admin.ts'
import { nodeStatus, shardMap, shardStatus } from '../support/reports.ts'

const SHARDS = [1, 2, 3, 4]
const slotAt = (at: number): number => pinnedDatabases[at]?.slot ?? NaN

/** Each entry describes a database, from 16 on. Later databases are larger. */
function adviceFor(given: readonly { shard: number; perSecond: number }[]): string[] {
  const all = given.map((one, at) => ({
    ...one,
    slot: slotAt(at),
    database: 16 + at,
    bytes: at,
    bytesMax: 0,
  }))
  const within = (shard: number) => all.filter((one) => one.shard === shard)
  const led = SHARDS.map((shard) => shardStatus(shard, 'leader', { slots: 4_096, databases: within(shard) }))
  const traffic = SHARDS.map((shard) => ({
    shard,
    perSecond: within(shard).reduce((sum, { perSecond }) => sum + perSecond, 0),
    busySlots: within(shard),
  }))
  const nodes = [{ ...nodeStatus('n1', led), traffic }]
  const map = shardMap(
    SHARDS.map(() => ['n1']),
    ['n1'],
  )
  return runChecks({
    map,
    nodes,
    shards: summariseShards(nodes, map),
    view: new FakeAdmin().current,
  })
    .filter(({ check }) => check === 'busy databases are apart')
    .map((finding) => finding.do)
}

test('the smaller of two busy databases moves to the quietest shard, and an idle neighbour stays', () => {
  const [busy, quiet] = [
    { shard: 1, perSecond: 900 },
    { shard: 2, perSecond: 50 },
  ]
  expect(adviceFor([busy, busy, quiet])).toEqual([`quorate shard move --to 3 --slots ${slotAt(0)}`])
  expect(adviceFor([busy, { ...quiet, shard: 1 }])).toEqual([])
})

test('one round of advice gives busy databases as many shards as possible', async () => {
  const database = fc.record({
    shard: fc.constantFrom(...SHARDS),
    perSecond: fc.integer({ min: 200, max: 9_000 }),
  })
  await fc.assert(
    fc.property(fc.array(database, { maxLength: 8 }), (before) => {
      const targets = new Map(
        adviceFor(before).map(
          (command) => command.match(/\d+/g)?.map(Number).toReversed() as [number, number],
        ),
      )
      const after = before.map((one, at) => ({ ...one, shard: targets.get(slotAt(at)) ?? one.shard }))
      expect(new Set(after.map(({ shard }) => shard)).size).toBe(Math.min(after.length, SHARDS.length))
      expect(adviceFor(after)).toEqual([])
    }),
  )
})
