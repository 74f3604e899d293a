// What one heartbeat confirms, and what a repeated one must not confirm.
import { limits, type PairHeartbeat } from '@quorate/protocol'
import type { Raft } from '@quorate/raft'
import { describe, expect, it } from 'vitest'
import { HeartbeatReceiver } from '../../../src/replication/heartbeat/heartbeat-receiver.ts'
import { AGE_UNKNOWN } from '../../../src/replication/heartbeat/led-groups.ts'
import type {
  HeartbeatInput,
  QuiescibleReplica,
} from '../../../src/replication/heartbeat/quiescible-replica.ts'
import { plainBeat } from '../../support/plain-beat.ts'

const GROUP = 1
const LEADER = 11
const SELF = 21
const own = { wallMs: 0, eligibility: 'fit' as const }
const led = { group: GROUP, term: 3, leader: LEADER, receiver: SELF }

/** A follower that adopts a term at once, and has it on disk when the test says so. */
class Follower {
  now = 0
  /** When this node's own message left that the leader's heartbeats answer. */
  sentAt: number | null = null
  readonly steps: HeartbeatInput[] = []
  readonly raft = {
    currentTerm: 2,
    durableTerm: 2,
    role: 'follower',
    leader: null as number | null,
    commitIndex: 0,
    lastIndex: 9,
  }
  readonly receiver: HeartbeatReceiver

  constructor() {
    const replica: QuiescibleReplica = {
      group: GROUP,
      incarnation: SELF,
      raft: this.raft as Partial<Raft> as Raft,
      condition: 'live',
      installing: false,
      step: (input) => this.#step(input),
      catchUp: () => {},
    }
    this.receiver = new HeartbeatReceiver({
      replicaOf: (group) => (group === GROUP ? replica : undefined),
      now: () => this.now,
      sentAt: () => this.sentAt,
      hosts: () => true,
      startTicking: () => {},
    })
  }

  /** Returns the exceptions in the answer; null if there is no answer. */
  hear(sequence: number, more: Partial<PairHeartbeat> = {}): readonly number[] | null {
    const heartbeat = { type: 'heartbeat', sequence, setNumber: 1, ledSet: [led], commits: [] } as const
    return this.receiver.receive('p', 1, { ...heartbeat, ...plainBeat, ...more }, own)?.exceptions ?? null
  }

  #step(input: HeartbeatInput): void {
    this.steps.push(input)
    if (input.type === 'heartbeat') Object.assign(this.raft, { currentTerm: input.term, leader: input.from })
  }
}

describe('received heartbeats', () => {
  it("a follower confirms a leader's heartbeat only after the leader's term is on its disk (rule 1)", () => {
    const follower = new Follower()
    expect(follower.hear(1)).toEqual([GROUP])
    expect(follower.raft.currentTerm).toBe(3)
    expect(follower.hear(2)).toEqual([GROUP])
    follower.raft.durableTerm = 3
    expect(follower.hear(3)).toEqual([])
    expect(follower.receiver.isQuiesced(GROUP)).toBe(true)
  })

  it('a repeated or late heartbeat gets no answer and does not reset the election timeout (rule 5)', () => {
    const follower = new Follower()
    follower.raft.durableTerm = 3
    follower.hear(7)
    const steps = follower.steps.length
    follower.now = limits.electionTimeoutMsMin - 1
    expect(follower.hear(7)).toBe(null)
    expect(follower.hear(6)).toBe(null)
    expect(follower.steps).toHaveLength(steps)
    follower.now += 1
    follower.receiver.checkTimeouts()
    expect(follower.receiver.isQuiesced(GROUP)).toBe(false)
  })

  it("D4: the age of a follower's state includes the time since a quorum last confirmed its leader", () => {
    const follower = new Follower()
    const { receiver, raft } = follower
    raft.durableTerm = 3
    follower.now = 50
    follower.sentAt = 40
    const commits = [{ group: GROUP, commitIndex: 5, capped: false }]
    follower.hear(1, { commits, confirmedAge: 300 })
    follower.now = 60
    expect(receiver.staleAge(GROUP, 5)).toBe(320)
    expect(receiver.staleAge(GROUP, 4)).toBeNull()
    follower.hear(2, { confirmedAge: AGE_UNKNOWN })
    expect(receiver.staleAge(GROUP, 5)).toBeNull()
    follower.sentAt = null
    follower.hear(3)
    expect(receiver.staleAge(GROUP, 5)).toBeNull()
  })
})
