// A leader that has been replaced, and does not know it yet, must get no confirmation from a follower that it can still reach.
import { expect, test } from 'vitest'
import { NODES, QuietWorld } from '../../support/quiet-world.ts'

const ELECTED_MS = 2_000

test('rule 6: a follower that has voted for a new leader confirms no read round of the old one', () => {
  for (let seed = 1; seed <= 20; seed += 1) {
    const world = new QuietWorld(seed, true, 1, 0)
    world.run(ELECTED_MS)
    const [leader] = world.leaders(1)
    if (leader === undefined) throw new Error('nobody leads')
    const node = leader.incarnation % 10
    const other = (node + 1) % NODES
    const fault = { node, other, group: 1, ms: 1_000 }
    // The old leader hears nothing from its successor, and learns of the new term only when its next heartbeat is answered.
    world.plan({ ...fault, kind: 'cut', at: ELECTED_MS, node: other, other: node })
    world.plan({ ...fault, kind: 'transfer', at: ELECTED_MS + 30 + seed })
    for (let ms = 0; ms < 200; ms += 1) world.plan({ ...fault, kind: 'readRound', at: ELECTED_MS + ms })
    // The world throws if a read is confirmed at an index below an earlier commit.
    world.run(ELECTED_MS + 1_000)
    expect(world.readRoundReads).toBeGreaterThan(0)
  }
})
