// What a link tells the dispatcher about the attempts that it carries.
import type { Answer, CodeWithReason, ErrorCode } from '@quorate/protocol'
import type { Call, Request } from '../calls/call.ts'
import type { Age } from '../calls/outcome.ts'
import type { LogTime } from '../time/not-after.ts'

/**
 * The callbacks through which a link reports the results of attempts. Each enqueued call is reported once, unless it has already ended or
 * been rerouted. `superseded` may come before that report.
 */
export interface AttemptEvents {
  /** The leader replied. Called before the `answered` callbacks for that reply. */
  leaderReplied(request: Request, time: LogTime): void
  /** A replica, not necessarily the leader, replied to stale reads. Called before the `answered` callbacks for that reply. */
  staleReadReplied(address: string, roundTripMs: number): void
  /** One call was answered. `age` is given for stale reads only. */
  answered(call: Call, request: Request, answer: Answer, time: LogTime, age: Age): void
  /** One call was refused: this attempt has no effect. `time` is the log time that came with the refusal, or null. */
  refused(
    call: Call,
    request: Request,
    why: CodeWithReason,
    leader: string | null,
    time: LogTime | null,
  ): void
  /** The attempt may still take effect: either the node reported an unknown outcome, or the connection closed after the frame was sent. */
  indeterminate(call: Call, request: Request, code: ErrorCode, leader: string | null): void
  /**
   * Another node has answered as the leader (`NOT_LEADER`), or the request's link is silent and a new link to its node is ready (`TIMEOUT`).
   * The attempt may still take effect, or be answered.
   */
  superseded(call: Call, request: Request, code: 'NOT_LEADER' | 'TIMEOUT'): void
  /** The connection ended before the call was sent, so this attempt has no effect. */
  unsent(call: Call, request: Request, code: ErrorCode, reason: string): void
}
