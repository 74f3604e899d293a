// No lock token of before is valid after a restore: all shards give higher versions, whatever clocks say and shards do meanwhile.
import type { CopyAnswer, CopyAttempt, ShardCopyRequest, GroupId, ShardMap } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { raiseVersions } from '../../src/backup/restore-entries.ts'
import { shardMap } from '../../../inspection/test/support/reports.ts'

const CLOCK = 1_797_000_000_000

/** A cluster of one node whose log clock stands still. `raising` is called before a shard rises. */
function world(shards: number, raising: (group: GroupId, map: (map: ShardMap) => void) => void = () => {}) {
  let map = shardMap(Array.from({ length: shards }, () => ['n1']))
  let nowMs = 0
  const versions = new Map<GroupId, number>()
  const answer = (query: ShardCopyRequest): CopyAnswer => {
    if (query.type !== 'raise') throw new Error(query.type)
    const { group, ahead } = query
    raising(group, (next) => (map = next))
    if (!map.groups.some((one) => one.group === group))
      return { type: 'refused', code: 'WRONG_SHARD', leader: null, message: 'there is no such shard' }
    versions.set(group, Math.max(versions.get(group) ?? 0, CLOCK * 1_000 + ahead))
    return { type: 'raised', lastVersion: versions.get(group) ?? 0, clock: CLOCK }
  }
  const cluster = {
    map: () => map,
    request: async ({ request }: CopyAttempt) => answer(request),
    now: () => nowMs,
    sleep: async (ms: number) => void (nowMs += ms),
  }
  return { cluster, versions }
}

test("a restore raises versions above the backup's, even if the new cluster's clock is an hour behind", async () => {
  const { cluster, versions } = world(2)
  const clock = CLOCK + 3_600_000
  await raiseVersions(cluster, { ahead: 7, clock }, 30_000)
  for (const group of [1, 2]) expect(versions.get(group)).toBeGreaterThanOrEqual(clock * 1_000 + 7)
})

test('a restore also raises the versions of a shard that is added meanwhile, and skips a removed shard', async () => {
  const { cluster, versions } = world(2, (group, change) => {
    const three = shardMap([['n1'], ['n1'], ['n1']])
    if (group === 2) change({ ...three, groups: three.groups.filter((one) => one.group !== 2) })
  })
  const clockNow = await raiseVersions(cluster, { ahead: 0, clock: CLOCK }, 30_000)
  expect([...versions.keys()]).toEqual([1, 3])
  expect(clockNow()).toBe(CLOCK)
})

test('a restore fails and names the shard if it cannot raise the versions of a shard without a leader', async () => {
  const { cluster } = world(2)
  const request = async (attempt: CopyAttempt): Promise<CopyAnswer> =>
    attempt.group === 2
      ? { type: 'refused', code: 'NOT_LEADER', leader: null, message: '' }
      : cluster.request(attempt)
  await expect(raiseVersions({ ...cluster, request }, { ahead: 0, clock: 1 }, 30_000)).rejects.toThrow(
    /nothing was restored.*shard 2/,
  )
  expect(cluster.now()).toBeLessThan(31_000)
})

test.each(['NOT_ALLOWED', 'MIXED_VERSIONS', 'ABORTED'] as const)(
  'a restore ends at once after %s',
  async (code) => {
    const { cluster } = world(1)
    const request = async (): Promise<CopyAnswer> => ({ type: 'refused', code, leader: null, message: 'why' })
    await expect(
      raiseVersions({ ...cluster, request }, { ahead: 0, clock: 1 }, 30_000),
    ).rejects.toMatchObject({ code })
    expect(cluster.now()).toBe(0)
  },
)
