// What a node says of its disk, and what a leader concludes from what its voters say.
import type { NodeFitness } from '@quorate/protocol'
import { describe, expect, it } from 'vitest'
import { Fitness, type FitnessParts } from '../src/fitness/fitness.ts'
import { fitnessFor } from '../src/links/peer-transport.ts'
import type { Replica } from '../src/group/replica.ts'

type Said = NodeFitness | null

/** Asks the leader, replica 1, after its peers said this. Replica `n` is on node `n`. */
function isFull(
  said: Record<number, Said>,
  voters: readonly number[],
  outgoing: readonly number[] = [],
): boolean {
  const someAreFull = Object.values(said).includes('full')
  const peerHealth = {
    isFit: () => true,
    fitnessOf: (node: string) => said[Number(node)] ?? null,
    someAreFull,
  }
  const storage = { log: { durations: { counts: [], sumMs: 0 } } } as unknown as FitnessParts['storage']
  const deps: Partial<FitnessParts> = {
    now: () => 0,
    storage,
    map: { nodeOf: (_, voter) => `${voter}` },
    peerHealth,
  }
  const raft = { configuration: { voters, outgoing, learners: [], learnersNext: [] } }
  const leader = { group: 1, incarnation: 1, raft }
  return new Fitness(deps as FitnessParts).quorumIsFull(leader as unknown as Replica)
}

describe('rule 15: space keeps a quorum from taking more', () => {
  it.each<[string, boolean, Said, Said]>([
    ['both have room', false, 'fit', 'fit'],
    ['one of them is full', false, 'full', 'fit'],
    ['both are full', true, 'full', 'full'],
    ['one is full and the other one away', true, 'full', null],
    ['one is full and the disk of the other one stuck', true, 'full', 'unfit'],
    ['neither is there: it is not for want of space', false, null, null],
    ['the disks of both are stuck: it is not for want of space', false, 'unfit', 'unfit'],
  ])('of two followers %s: %s', (_, expected, second, third) => {
    expect(isFull({ 2: second, 3: third }, [1, 2, 3])).toBe(expected)
  })

  it('counts both halves of a joint configuration, and no learner', () => {
    const said = { 2: 'fit', 3: 'fit', 4: 'full', 5: 'full' } as const
    expect(isFull(said, [1, 2, 3])).toBe(false)
    expect(isFull(said, [1, 4, 5], [1, 2, 3])).toBe(true)
    expect(isFull(said, [1, 2, 3], [1, 4, 5])).toBe(true)
  })
})

it('a peer that does not know of nodes that stop hears what it does know', () => {
  const all = ['fit', 'unfit', 'full', 'stopping'] as const
  expect(all.map((fitness) => fitnessFor(0, fitness))).toEqual(['fit', 'unfit', 'full', 'fit'])
  expect(all.map((fitness) => fitnessFor(0xffff_ffff, fitness))).toEqual(all)
})
