// Checks all messages between replicas against Figure 3.2 of the Raft dissertation, across crashes and restarts: at most one leader per
// term, one vote per voter and term, and one entry per index and term.
import type { GroupMessage } from '@quorate/protocol'
import { crc32 } from 'node:zlib'
import type { Violation } from './violation.ts'

export class RaftSafetyChecker {
  readonly violations: Violation[] = []
  /** The leader, by group and term. */
  readonly #leaders = new Map<string, number>()
  /** The candidate that got the vote, by group, term and voter. */
  readonly #votes = new Map<string, number>()
  /** The checksum of the entry, by group, index and term. */
  readonly #entries = new Map<string, number>()

  /** Checks a message that arrived. It may arrive at any time after it was sent, and any number of times. */
  observe({ group, from, to, message, payloads }: GroupMessage): void {
    const { type, term } = message
    if (type === 'voteReply' && message.granted && !message.preVote)
      this.#checkUnique(this.#votes, `${group}/${term}/${from}`, to, 'one vote per term', 'group/term/voter')
    // Only a leader sends these two message types.
    if (type !== 'appendRequest' && type !== 'timeoutNow') return
    this.#checkUnique(this.#leaders, `${group}/${term}`, from, 'election safety', 'group/term')
    if (type !== 'appendRequest') return
    for (const [at, entry] of message.entries.entries()) {
      const payload = payloads[at]
      if (payload === undefined) continue
      const checksum = crc32(payload.payload, crc32(`${payload.type} ${payload.stamp}`))
      const key = `${group}/${entry.index}/${entry.term}`
      this.#checkUnique(this.#entries, key, checksum, 'log matching', 'group/index/term')
    }
  }

  #checkUnique(known: Map<string, number>, key: string, value: number, rule: string, names: string): void {
    const before = known.get(key)
    if (before === undefined) known.set(key, value)
    else if (before !== value)
      this.violations.push({
        checker: 'wire',
        message: `${rule} violated: ${names} ${key} has both ${before} and ${value}`,
        operations: [],
      })
  }
}
