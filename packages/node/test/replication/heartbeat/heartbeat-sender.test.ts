import { describe, expect, it } from 'vitest'
import { type LedGroupUpdate, HeartbeatSender } from '../../../src/replication/heartbeat/heartbeat-sender.ts'
import type { DeferredInput } from '../../../src/replication/heartbeat/quiescible-replica.ts'
import { plainBeat } from '../../support/plain-beat.ts'

const led = (group: number, term = 1, commitIndex = 5, capped = false): LedGroupUpdate => ({
  peer: 'p',
  group,
  term,
  leader: 10 + group,
  receiver: 20 + group,
  commitIndex,
  capped,
})
const answerTo = (heartbeat: { sequence: number; setNumber: number }, exceptions: number[] = []) => ({
  type: 'heartbeatAnswer' as const,
  boot: 1,
  setNumber: heartbeat.setNumber,
  sequence: heartbeat.sequence,
  wallMs: 0,
  eligibility: 'fit' as const,
  exceptions,
})

/** Sends heartbeats of one node to `p`, and keeps the inputs with which its leaders are stepped. */
class Sender {
  now = 0
  round = 0
  readonly stepped: (DeferredInput & { readonly group: number })[] = []
  readonly ticking: number[] = []
  readonly pairs = new HeartbeatSender({
    now: () => this.now,
    catchUp: (group) => this.catchUp(group),
    startTicking: (group) => void this.ticking.push(group),
  })

  catchUp(group: number): void {
    for (const missed of this.pairs.missed(group)) this.stepped.push({ ...missed, group })
  }

  beat(): ReturnType<HeartbeatSender['make']> {
    this.now += 50
    return this.pairs.make('p', (this.round += 1), plainBeat)
  }

  /** Returns the rounds with which the group's leader was stepped. */
  rounds(group: number): unknown[] {
    return this.stepped
      .filter((one) => one.group === group)
      .map(({ input }) => input.type === 'confirmed' && input.round)
  }
}

describe('pair heartbeats', () => {
  it('B15: the list of led groups is sent again to a peer that has forgotten it', () => {
    const sender = new Sender()
    sender.pairs.lead(1, [led(1)])
    sender.pairs.answered('p', answerTo(sender.beat()))
    const named = sender.beat()
    expect(named.ledSet).toBe(null)
    expect(sender.pairs.answered('p', { ...answerTo(named), setNumber: 0 })).toBe(false)
    const again = sender.beat()
    expect(again.ledSet).toHaveLength(1)
    expect(again.commits).toMatchObject([{ group: 1, commitIndex: 5 }])
  })

  it('the heartbeats to a removed node are forgotten once it follows no group', () => {
    const sender = new Sender()
    sender.pairs.lead(1, [led(1)])
    const { sequence } = sender.beat()
    sender.pairs.forgetRemoved(['p'])
    sender.pairs.lead(1, [])
    sender.pairs.forgetRemoved(['other'])
    expect(sender.pairs.sentAt('p', sequence)).toBe(sender.now)
    sender.pairs.forgetRemoved(['p'])
    expect(sender.pairs.sentAt('p', sequence)).toBe(null)
  })

  it("latencyOf reports a peer's response time, and Infinity for a peer that does not confirm all groups", () => {
    const sender = new Sender()
    expect(sender.pairs.latencyOf('p')).toBe(Infinity)
    sender.pairs.lead(1, [led(1)])
    const first = sender.beat()
    sender.now += 7
    sender.pairs.answered('p', answerTo(first))
    expect(sender.pairs.latencyOf('p')).toBe(7)
    const second = sender.beat()
    sender.now += 9
    expect(sender.pairs.latencyOf('p')).toBe(9)
    sender.pairs.answered('p', answerTo(second, [1]))
    expect(sender.pairs.latencyOf('p')).toBe(Infinity)
    sender.pairs.answered('p', answerTo(sender.beat()))
    expect(sender.pairs.latencyOf('p')).toBe(0)
  })

  it('heartbeats carry the full list of led groups until the peer has answered it, and then only its number', () => {
    const sender = new Sender()
    sender.pairs.lead(1, [led(1)])
    const first = sender.beat()
    const second = sender.beat()
    expect(first.ledSet).toHaveLength(1)
    expect(second.ledSet).toHaveLength(1)
    sender.pairs.answered('p', answerTo(second))
    expect(sender.beat().ledSet).toBeNull()
    sender.pairs.lead(1, [led(1, 2)])
    const changed = sender.beat()
    expect(changed.ledSet).toHaveLength(1)
    expect(changed.setNumber).toBe(second.setNumber + 1)
  })

  it('a heartbeat answer confirms every group in the heartbeat except the groups that it lists, and counts only once', () => {
    const sender = new Sender()
    sender.pairs.lead(1, [led(1)])
    sender.pairs.lead(2, [led(2)])
    const heartbeat = sender.beat()
    sender.now = 77
    expect(sender.pairs.answered('p', answerTo(heartbeat, [2]))).toBe(true)
    expect(sender.stepped).toEqual([
      { group: 1, at: 77, input: { type: 'confirmed', from: 21, term: 1, round: 1, sentAt: 50 } },
    ])
    expect(sender.pairs.answered('p', answerTo(heartbeat))).toBe(false)
    expect(sender.stepped).toHaveLength(1)
  })

  it('a heartbeat answer with a wrong set number, an unknown sequence or an unknown sender confirms nothing', () => {
    const sender = new Sender()
    sender.pairs.lead(1, [led(1)])
    const heartbeat = sender.beat()
    expect(sender.pairs.answered('p', { ...answerTo(heartbeat), setNumber: 99 })).toBe(false)
    expect(sender.pairs.answered('p', { ...answerTo(heartbeat), sequence: 99 })).toBe(false)
    expect(sender.pairs.answered('q', answerTo(heartbeat))).toBe(false)
    expect(sender.stepped).toEqual([])
  })

  it('A6: a late answer to an older heartbeat confirms nothing once a newer heartbeat was answered', () => {
    const sender = new Sender()
    sender.pairs.lead(1, [led(1)])
    const older = sender.beat()
    const newer = sender.beat()
    expect(sender.pairs.answered('p', answerTo(newer))).toBe(true)
    expect(sender.pairs.answered('p', answerTo(older))).toBe(false)
  })

  it('a heartbeat answer does not confirm a group that the node began to lead after the heartbeat was sent', () => {
    const sender = new Sender()
    sender.pairs.lead(1, [led(1)])
    sender.pairs.answered('p', answerTo(sender.beat()))
    const before = sender.beat()
    // No heartbeat leaves in between, so that the set has the same number when the answer comes.
    sender.pairs.lead(2, [led(2)])
    sender.pairs.answered('p', answerTo(before))
    expect(sender.rounds(2)).toEqual([])
    expect(sender.pairs.isQuiesced(2, 1)).toBe(false)
  })

  it('a leader gets the first confirmation at once, and only the newest confirmation when it is next stepped', () => {
    const sender = new Sender()
    sender.pairs.lead(1, [led(1)])
    for (let beats = 0; beats < 5; beats += 1) sender.pairs.answered('p', answerTo(sender.beat()))
    expect(sender.rounds(1)).toEqual([1])
    expect(sender.pairs.isQuiesced(1, 1)).toBe(true)
    sender.catchUp(1)
    sender.catchUp(1)
    expect(sender.rounds(1)).toEqual([1, 5])
  })

  it("a leader is stepped with a peer's last confirmation before a gap in its confirmations, and with the first after it", () => {
    const sender = new Sender()
    sender.pairs.lead(1, [led(1)])
    for (let beats = 0; beats < 3; beats += 1) sender.pairs.answered('p', answerTo(sender.beat()))
    for (let beats = 0; beats < 2; beats += 1) sender.pairs.answered('p', answerTo(sender.beat(), [1]))
    expect(sender.rounds(1)).toEqual([1, 3])
    expect(sender.ticking).toEqual([1])
    expect(sender.pairs.isQuiesced(1, 1)).toBe(false)
    sender.pairs.answered('p', answerTo(sender.beat()))
    expect(sender.rounds(1)).toEqual([1, 3, 6])
  })

  it("a leader gets a peer's last confirmation when that peer has been silent for the CheckQuorum timeout", () => {
    const sender = new Sender()
    sender.pairs.lead(1, [led(1)])
    for (let beats = 0; beats < 3; beats += 1) sender.pairs.answered('p', answerTo(sender.beat()))
    sender.now += 599
    sender.pairs.checkTimeouts()
    expect(sender.pairs.isQuiesced(1, 1)).toBe(true)
    sender.now += 1
    sender.pairs.checkTimeouts()
    expect(sender.rounds(1)).toEqual([1, 3])
    expect([sender.pairs.isQuiesced(1, 1), sender.ticking]).toEqual([false, [1]])
  })

  it('B15: heartbeats repeat a commit index until it is answered, and repeat all commit indexes after a reconnect', () => {
    const sender = new Sender()
    sender.pairs.lead(1, [led(1)])
    expect(sender.beat().commits).toHaveLength(1)
    const second = sender.beat()
    expect(second.commits).toHaveLength(1)
    sender.pairs.answered('p', answerTo(second))
    expect(sender.beat().commits).toHaveLength(0)
    sender.pairs.lead(1, [led(1, 1, 6)])
    expect(sender.beat().commits).toEqual([{ group: 1, commitIndex: 6, capped: false }])
    sender.pairs.reconnected('p')
    const after = sender.beat()
    expect(after.commits).toHaveLength(1)
    expect(after.ledSet).toHaveLength(1)
    expect(after.sequence).toBe(5)
  })

  it('a commit index that the peer has answered is sent again if a different, unanswered index was sent in between', () => {
    const sender = new Sender()
    sender.pairs.lead(1, [led(1, 1, 5, true)])
    sender.pairs.answered('p', answerTo(sender.beat()))
    sender.pairs.lead(1, [led(1, 1, 5, false)])
    sender.beat()
    sender.pairs.lead(1, [led(1, 1, 5, true)])
    expect(sender.beat().commits).toEqual([{ group: 1, commitIndex: 5, capped: true }])
  })
})
