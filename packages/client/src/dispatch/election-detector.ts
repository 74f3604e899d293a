// Finds out from the failures of a call whether it has waited for an election (docs/internals/redis-port.md, "Abandoned commands").
//
// No refusal names its cause, and a leadership transfer also leaves a shard without a leader for one vote. An election differs in that it
// takes longer, and mostly follows the failure of a node. The Redis port may have no replica of the shard, so it can judge only by its own
// calls.
import type { ElectionWaits, GroupId } from '@quorate/protocol'
import type { Clock } from '@quorate/runtime'
import type { Call, Request } from '../calls/call.ts'
import { isLeaderUnreachable } from '../calls/failures.ts'
import type { Failure } from '../calls/outcome.ts'
import { ProgramCall } from '../calls/program-call.ts'
import { IMMEDIATE_RETRIES_MAX, KEEPALIVE_OVERDUE_MS } from '../limits.ts'

/** A call that has found no leader for this many ms waits for an election. The vote of a transfer and a few redirects take less. */
const LEADERLESS_MS = 500
/** The same for a call that has also met a failed node. It exceeds one backoff, which a call may need if a node stops after a transfer. */
const LEADERLESS_AFTER_FAILURE_MS = 150

export class ElectionDetector implements ElectionWaits {
  count = 0
  readonly #clock: Clock
  readonly #lastCounts = new Map<GroupId, number>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  lastCountOf(group: GroupId): number {
    return this.#lastCounts.get(group) ?? 0
  }

  /** Notes that the call's attempt waits for a connection. A partition can delay that for a whole election, without any failure. */
  awaitsHandshake(call: Call, group: GroupId, now: number): void {
    call.leaderWait ??= { group, since: now, failures: 0, hasMetFailedNode: false }
  }

  /** Notes that the call's latest attempt has ended with `call.lastFailure`. */
  attemptFailed(call: Call, { group, sentAt, id }: Request): void {
    const failure = call.lastFailure
    if (failure === null || !isLeaderUnreachable(failure)) return this.#metLeader(call)
    const now = this.#clock.monotonicMs()
    // A request that was never sent has no id.
    const since = id === 0 ? now : sentAt
    const wait = (call.leaderWait ??= { group, since, failures: 0, hasMetFailedNode: false })
    // The time for which a healthy leader holds a program is no wait for a leader.
    if (mayBeHeld(call)) wait.since += now - since
    wait.failures += 1
    wait.hasMetFailedNode ||= showsFailedNode(failure)
  }

  /** Notes that the call no longer waits for its latest attempt, which has had no answer. */
  attemptLeft(call: Call, { group, destination }: Request, hasSuccessor: boolean): void {
    const silentMs = this.#clock.monotonicMs() - destination.lastContactAt
    if (!hasSuccessor && silentMs < KEEPALIVE_OVERDUE_MS) return this.#metLeader(call)
    call.leaderWait = { group, since: -Infinity, failures: 1, hasMetFailedNode: true }
  }

  /** Counts the call if it has waited long enough. Call this before each further attempt, and after a handshake. */
  check({ leaderWait: wait }: Call): void {
    if (wait === null) return
    const limitMs = wait.hasMetFailedNode ? LEADERLESS_AFTER_FAILURE_MS : LEADERLESS_MS
    if (this.#clock.monotonicMs() - wait.since >= limitMs) this.#lastCounts.set(wait.group, (this.count += 1))
  }

  /** A new leader may hold the last attempt. After a mere redirect, however, a late answer only shows a slow command. */
  callEnded(call: Call): void {
    const wait = call.leaderWait
    if (wait?.hasMetFailedNode === true && wait.failures > IMMEDIATE_RETRIES_MAX && !mayBeHeld(call))
      this.check(call)
  }

  /** A leader that is busy, or hands over, ends the wait. The successor of a failed node does not, because it may not be ready yet. */
  #metLeader(call: Call): void {
    if (call.leaderWait?.hasMetFailedNode === false) call.leaderWait = null
  }
}

const mayBeHeld = (call: Call): boolean =>
  call instanceof ProgramCall && (call.program.mayBlock === true || call.program.isLarge === true)

const showsFailedNode = ({ code, elsewhere }: Failure): boolean =>
  elsewhere !== undefined || code === 'CANNOT_CONNECT' || code === 'TIMEOUT' || code === 'REPLICA_STOPPED'
