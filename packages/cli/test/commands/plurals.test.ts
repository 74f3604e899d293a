// Commands say "1 entry" and "2 entries".
import { expect, test } from 'vitest'
import { emptyRestoreCounts } from '../../src/backup/restore-entries.ts'
import { listNodes } from '../../../inspection/src/cluster/cluster-status.ts'
import { summaryOf } from '../../src/commands/restore.ts'
import { healthVerdictOf } from '../../src/operator/cluster-health.ts'
import { blockedMoves } from '../../src/operator/order.ts'
import { pluralize } from '../../../inspection/src/text/units.ts'
import { FakeAdmin, nodeView } from '../../../inspection/test/support/fake-admin.ts'
import { answered, nodeStatus, shardMap, shardStatus } from '../../../inspection/test/support/reports.ts'

test.each([
  ['replica', 'replicas'],
  ['entry', 'entries'],
  ['copy', 'copies'],
  ['key', 'keys'],
])('pluralize writes "%s" for a count of 1, and "%s" for other counts', (one, several) => {
  expect([0, 1, 2].map((count) => pluralize(count, one))).toEqual([
    `0 ${several}`,
    `1 ${one}`,
    `2 ${several}`,
  ])
})

test('health writes "1 replica" in the singular', () => {
  const shards = [0, 1].map((group) => shardStatus(group, 'leader'))
  const { checks } = healthVerdictOf(
    shardMap([['n1']], ['n1']),
    listNodes([answered(nodeStatus('n1', shards))]),
  )
  expect(checks.at(-1)).toEqual({ name: 'shard 1', ok: true, detail: 'led by n1, 1 replica' })
})

test('an unfinished drain writes "1 replica" in the singular', () => {
  const nodes = [nodeView('n1', { drained: true, replicas: 1 })]
  expect(blockedMoves({ ...new FakeAdmin().current, nodes })[0]?.message).toBe('n1 still hosts 1 replica')
})

test('the restore summary uses the singular or plural for skipped sessions and locks', () => {
  const summary = (sessions: number, locks: number): string =>
    summaryOf({ ...emptyRestoreCounts(), leftOut: { sessions, locks, keys: 0, loads: 0, tagged: 0 } }, 1)
  expect(summary(0, 1)).toContain('\n1 session or lock, left out')
  expect(summary(1, 1)).toContain('\n2 sessions and locks, left out')
})
