import { expect, test } from 'vitest'
import type { NodeEvent } from '../../src/event.ts'
import { LeaderChangeLogger } from '../../src/lifecycle/leader-change-logger.ts'

test('a leader on another node is logged once in each term, with the name of its node', () => {
  const events: NodeEvent[] = []
  const map = {
    nodeOf: (_: number, replica: number) => (replica === 9 ? null : `dir${replica}`),
    node: (dirId: string) => (dirId === 'dir2' ? { name: 'n2' } : undefined),
  }
  const news = new LeaderChangeLogger(map as ConstructorParameters<typeof LeaderChangeLogger>[0], (event) =>
    events.push(event),
  )
  const seen = (leader: number | null, currentTerm: number, isLeader = false): void =>
    news.changed({ group: 7, isLeader, raft: { leader, currentTerm } })
  seen(null, 1)
  seen(2, 1)
  seen(2, 1)
  seen(1, 2, true)
  seen(9, 3)
  seen(3, 3)
  seen(2, 4)
  expect(events).toEqual([
    { code: 'led_elsewhere', group: 7, term: 1, leader: 'n2' },
    { code: 'led_elsewhere', group: 7, term: 3, leader: 'dir3' },
    { code: 'led_elsewhere', group: 7, term: 4, leader: 'n2' },
  ])
})
