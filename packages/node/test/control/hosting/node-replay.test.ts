// After a restart a replica applies again what its last checkpoint lacks. These tests say which node leads meanwhile.
import { limits } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { fixed } from '../../../src/base/settings.ts'
import { TestCluster } from '../../support/cluster.ts'
import type { Machine } from '../../support/machine.ts'
import { valueIn, written } from '../../support/test-client.ts'

const WRITES = 200
/** All writes take less than this, so no checkpoint holds them. */
const CHECKPOINT_MS = 10_000
/** Each entry waits this long for a row, so that the replay takes four seconds. */
const ROW_MS = 20

const backlog = (machine: Machine): number => {
  const shard = machine.shard(1)
  return shard === null ? WRITES : shard.commitIndex - shard.appliedIndex
}

/** Makes a follower that is back and has most of the log still to apply, though it knows that this is committed. */
async function replaying(seed: number, away: (others: readonly Machine[]) => void) {
  const settings = { checkpointLogBytes: 1e9, checkpointMsMin: CHECKPOINT_MS, checkpointMsMax: CHECKPOINT_MS }
  const cluster = new TestCluster({ seed, settings })
  const leader = await cluster.formed()
  const client = await cluster.client(leader.name)
  await cluster.wait(client.open())
  const [returning, other] = cluster.followers()
  if (returning === undefined || other === undefined) throw new Error('not three')
  away([other])
  // Apply looks up a row in the store only if the store holds anything, so one entry has to be older than the last checkpoint.
  expect(written(await cluster.wait(client.set('first', '1')))).toBe(true)
  await cluster.run(2 * CHECKPOINT_MS)
  for (let at = 1; at <= WRITES; at += 1)
    expect(written(await cluster.wait(client.set(`key ${at}`, `${at}`)))).toBe(true)
  returning.crash({ powerLoss: false })
  returning.states.setLatency({ minMs: ROW_MS, maxMs: ROW_MS })
  // Without memory it cannot learn that the keys are new.
  returning.start({ memory: 1 })
  await cluster.until('it has heard what is committed', () => {
    const known = returning.shard(1)?.commitIndex ?? 0
    return known > 0 && known === leader.shard(1)?.commitIndex
  })
  expect(backlog(returning)).toBeGreaterThan(WRITES / 2)
  const notReady = { name: 'shard 1', ok: false, detail: 'still applying its log' }
  expect(returning.node?.readiness()).toContainEqual(notReady)
  return { cluster, leader, returning, other }
}

it.each([1, 2, 3, 4])(
  'a replica that is still replaying its log leaves leadership to a replica that can serve (seed %d)',
  async (seed) => {
    const { cluster, leader, returning, other } = await replaying(seed, () => {})
    const stoppedAt = cluster.time.nowMs
    const stopped = leader.stop()
    // A replica that replays does not take over a leadership that is handed to it either. The other one is asked next, long
    // before anybody would miss a leader.
    await cluster.until('another leads', () => other.shard(1)?.role === 'leader')
    expect(cluster.time.nowMs - stoppedAt).toBeLessThan(limits.electionTimeoutMsMin)
    await cluster.wait(stopped)
    expect([(await cluster.served()).name, returning.shard(1)?.role]).toEqual([other.name, 'follower'])
    expect(backlog(returning)).toBeGreaterThan(0)
  },
)

it('a replaying replica leads once its replay is done, if no other replica has all acknowledged writes', async () => {
  const { cluster, leader, returning, other } = await replaying(1, ([away]) =>
    away?.crash({ powerLoss: false }),
  )
  leader.crash({ powerLoss: false })
  other.start()
  const next = await cluster.served()
  expect(next.name).toBe(returning.name)
  expect(backlog(returning)).toBeLessThanOrEqual(fixed.applyEntriesPerTurn)
  const client = await cluster.client(next.name)
  expect(valueIn(await cluster.wait(client.get(`key ${WRITES}`)))).toBe(`${WRITES}`)
})
