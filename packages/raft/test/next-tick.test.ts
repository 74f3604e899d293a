// A tick that no replica asked for changes nothing, so that hosts may leave it out.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { Effects, Raft } from '../src/index.ts'
import { perform, weights } from './support/chaos.ts'
import type { Operation } from './support/chaos.ts'
import { SingleReplica } from './support/single-replica.ts'
import { RaftTestCluster } from './support/test-cluster.ts'

const kinds = Object.keys(weights) as Operation['kind'][]

const operation: fc.Arbitrary<Operation> = fc.record({
  kind: fc.oneof(...kinds.map((kind) => ({ weight: weights[kind], arbitrary: fc.constant(kind) }))),
  a: fc.nat(0xffff),
  b: fc.nat(0xffff),
})

const scenario = fc.record({
  seed: fc.nat(),
  voters: fc.integer({ min: 1, max: 5 }),
  operations: fc.array(operation, { minLength: 100, maxLength: 400, size: 'max' }),
})

const facts = (raft: Raft): unknown => {
  const { role, currentTerm, leader, commitIndex, lastIndex, silentAt } = raft
  return [[role, currentTerm, leader, commitIndex, lastIndex], raft.nextTickAt(), silentAt]
}

const nothing: Effects = {
  send: [],
  persist: null,
  sendAfterPersist: [],
  appended: [],
  dropped: null,
  commitIndex: null,
  reads: [],
  readsDropped: [],
  snapshotWanted: [],
  status: null,
}

/** Checks for every tick that was not asked for that it had no effect. */
class Watched extends RaftTestCluster {
  idle = 0

  override tick(id: number): void {
    const { raft } = this.host(id)
    if (raft === null || this.now >= Math.min(raft.nextTickAt(), raft.silentAt)) return super.tick(id)
    const { role, currentTerm, leader, commitIndex, lastIndex } = raft
    const effects = this.step(id, { type: 'tick' })
    this.idle += 1
    assert.deepEqual(effects, nothing)
    assert.deepEqual([raft.role, raft.currentTerm, raft.leader], [role, currentTerm, leader])
    assert.deepEqual([raft.commitIndex, raft.lastIndex], [commitIndex, lastIndex])
  }
}

function chance(seed: number): () => number {
  let state = seed >>> 0
  return () => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
    return state / 2 ** 32
  }
}

describe('the time of the next tick', () => {
  test('a tick before the time that the replica has asked for changes nothing, in any state that faults lead to', async () => {
    let idle = 0
    await fc.assert(
      fc.property(scenario, ({ seed, voters, operations }) => {
        const world = new Watched({ voters: [1, 2, 3, 4, 5].slice(0, voters), draw: chance(seed) })
        world.settle(1_000)
        for (const each of operations) perform(world, each)
        idle += world.idle
      }),
      { numRuns: 60 },
    )
    expect(idle).toBeGreaterThan(1_000)
  })

  test('a follower that hears its leader needs no tick, and reports when the leader would count as silent', () => {
    const lone = new SingleReplica({ term: 1 })
    lone.step({ type: 'heartbeat', from: 2, term: 1, commitIndex: 0 })
    expect([lone.raft.nextTickAt(), lone.raft.silentAt]).toEqual([Infinity, lone.now + 300])
  })

  test('a leader needs ticks only for unanswered appends, and reports when it would lose contact with its quorum', () => {
    const lone = new SingleReplica()
    lone.lead()
    // No peer has answered in this term yet: the leader asks again, but seldom.
    expect(lone.raft.nextTickAt()).toBe(lone.now + 600)
    lone.step({ type: 'confirmed', from: 2, term: lone.raft.currentTerm, round: 1, sentAt: lone.now })
    expect(lone.raft.nextTickAt()).toBe(lone.now + 100)
    lone.accepted(2, 1)
    lone.accepted(3, 1)
    expect([lone.raft.nextTickAt(), lone.raft.silentAt]).toEqual([Infinity, lone.now + 600])
  })

  test('a leader needs its tick sooner if a peer has sent an answer that the replica has not been stepped with yet', () => {
    const lone = new SingleReplica()
    lone.lead()
    const { raft, now } = lone
    expect(raft.nextTickAt()).toBe(now + 600)
    expect(raft.nextTickAt((peer) => (peer === 3 ? now : -Infinity))).toBe(now + 100)
    expect(raft.nextTickAt(() => now - 600)).toBe(now + 600)
  })

  test('a follower stepped with only the first and last of several heartbeats ends in the same state as with all of them', () => {
    const [prompt, late] = [new SingleReplica({ term: 1 }), new SingleReplica({ term: 1 })]
    for (const at of [0, 50, 100, 150]) {
      prompt.raft.step({ type: 'heartbeat', from: 2, term: 1, commitIndex: 0, now: 10_000 + at, draw: 0.5 })
    }
    for (const at of [0, 150]) {
      late.raft.step({ type: 'heartbeat', from: 2, term: 1, commitIndex: 0, now: 10_000 + at, draw: 0.5 })
    }
    expect(facts(late.raft)).toEqual(facts(prompt.raft))
  })
})
