// What a node says of its disk, and what a leader concludes from what its voters say.
import type { LeaderEligibility } from '@quorate/protocol'
import { describe, expect, it } from 'vitest'
import {
  EligibilityMonitor,
  type EligibilityMonitorDeps,
} from '../../../src/control/eligibility/eligibility-monitor.ts'
import type { Replica } from '../../../src/replication/group/replica.ts'

type Said = LeaderEligibility | null

/** Asks the leader, replica 1, after its peers said this. Replica `n` is on node `n`. */
function isFull(
  said: Record<number, Said>,
  voters: readonly number[],
  outgoing: readonly number[] = [],
): boolean {
  const anyDiskIsFull = Object.values(said).includes('full')
  const peerHealth = {
    isEligible: () => true,
    eligibilityOf: (node: string) => said[Number(node)] ?? null,
    anyDiskIsFull,
  }
  const storage = {
    log: { durations: { counts: [], sumMs: 0 } },
  } as unknown as EligibilityMonitorDeps['storage']
  const deps: Partial<EligibilityMonitorDeps> = {
    now: () => 0,
    storage,
    map: { nodeOf: (_, voter) => `${voter}` },
    peerHealth,
  }
  const raft = { configuration: { voters, outgoing, learners: [], learnersNext: [] } }
  const leader = { group: 1, incarnation: 1, raft }
  return new EligibilityMonitor(deps as EligibilityMonitorDeps).quorumIsFull(leader as unknown as Replica)
}

describe('rule 15: quorums without disk space', () => {
  it.each<[string, boolean, Said, Said]>([
    ['both followers have room', false, 'fit', 'fit'],
    ['one of two followers is full', false, 'full', 'fit'],
    ['both followers are full', true, 'full', 'full'],
    ['one follower is full and the other is unreachable', true, 'full', null],
    ["one follower is full and the other's disk hangs", true, 'full', 'unfit'],
    ['both followers are unreachable', false, null, null],
    ['the disks of both followers hang', false, 'unfit', 'unfit'],
  ])('when %s, a quorum lacks disk space: %s', (_, expected, second, third) => {
    expect(isFull({ 2: second, 3: third }, [1, 2, 3])).toBe(expected)
  })

  it('the check for a full quorum counts both halves of a joint configuration, but no learners', () => {
    const said = { 2: 'fit', 3: 'fit', 4: 'full', 5: 'full' } as const
    expect(isFull(said, [1, 2, 3])).toBe(false)
    expect(isFull(said, [1, 4, 5], [1, 2, 3])).toBe(true)
    expect(isFull(said, [1, 2, 3], [1, 4, 5])).toBe(true)
  })
})
