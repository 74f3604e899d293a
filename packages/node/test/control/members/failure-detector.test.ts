// For how long a node has been silent, whoever leads the meta group meanwhile.
import { limits, type MapNode } from '@quorate/protocol'
import { describe, expect, it } from 'vitest'
import { MemberFailureDetector } from '../../../src/control/members/failure-detector.ts'

const REPLACE_AFTER_MS = 60_000
const node: MapNode = { dirId: 'a', name: 'n1', peerAddress: 'h:1', clientAddress: 'c:1' }

/** One member of the meta group. */
class Member {
  readonly failureDetector = new MemberFailureDetector(REPLACE_AFTER_MS)

  /** Leads for a while, in which the others miss the node or hear it; at first they have not said that yet. */
  lead(ms: number, isSilent: boolean): void {
    this.failureDetector.roleChanged()
    for (let at = 0; at < ms; at += limits.heartbeatMs)
      this.failureDetector.tickAsLeader([node], () => isSilent && at >= 1_000)
  }

  follow(ms: number): void {
    for (let at = 0; at < ms; at += limits.heartbeatMs) this.failureDetector.tickAsFollower()
  }

  get isLost(): boolean {
    return this.failureDetector.isLost(node.dirId)
  }

  get silentMs(): number | undefined {
    return this.failureDetector.silences[0]?.[1]
  }
}

describe('the next leader of the meta group', () => {
  const successorAfter = (ms: number): Member => {
    const [first, next] = [new Member(), new Member()]
    first.lead(ms, true)
    next.failureDetector.applyLeaderReport(first.failureDetector.silences)
    return next
  }

  it("a new meta leader continues counting a node's silence from the time that its predecessor reported", () => {
    const next = successorAfter(50_000)
    next.follow(5_000)
    next.lead(3_000, true)
    expect(next.isLost).toBe(false)
    next.lead(5_000, true)
    expect(next.isLost).toBe(true)
  })

  it('a new meta leader declares no node lost that the members do not miss, and forgets a node that is back', () => {
    const next = successorAfter(59_500)
    next.lead(2_900, false)
    expect(next.isLost).toBe(false)
    next.lead(4_000, false)
    expect(next.silentMs).toBe(undefined)
  })

  it("a new meta leader restarts the count of a node's silence after a long time without a leader", () => {
    const next = successorAfter(50_000)
    next.follow(31_000)
    next.lead(5_000, true)
    expect(next.silentMs).toBeLessThanOrEqual(5_000)
  })
})
