// The call that runs a program at its shard's leader. It travels alone, because the answers of one request must fit into one frame.
import { type GroupId, limits, type Outcome, type Program, quotedKey, slotOf } from '@quorate/protocol'
import type { Topology } from '../route/topology.ts'
import { Call } from './call.ts'
import type { AppliedAnswer, CallResult, Failure } from './outcome.ts'
import { retryActionFor } from './retry-policy.ts'

export class ProgramCall extends Call {
  readonly program: Program
  readonly #slot: number
  /** From this monotonic time in ms on, the shard may have ended the session and forgotten the reply. */
  readonly #replyKeptUntil: number
  readonly #ended: (result: CallResult) => void

  constructor(program: Program, now: number, timeoutMs: number, ended: (result: CallResult) => void) {
    super('program', now, timeoutMs)
    this.program = program
    this.#slot = slotOf(program.key)
    this.#replyKeptUntil = now + limits.sessionIdleMs
    this.#ended = ended
    this.isUnbatched = true
  }

  get bytes(): number {
    return this.program.key.length + this.program.body.length
  }

  override get kind(): 'read' | 'write' {
    return this.program.isReadOnly ? 'read' : 'write'
  }

  /** The call keeps its name, so the shard runs the program at most once, and answers a later attempt with the stored reply. */
  override extendDeadline(now: number): boolean {
    if (this.session === null || this.openAttempts === 0 || now >= this.#replyKeptUntil) return false
    if (this.lastFailure !== null && retryActionFor(this.lastFailure.code) === 'end') return false
    if (this.program.awaitsReply?.() !== true) return false
    this.deadlineAt = now + this.timeoutMs
    return true
  }

  override target(): string {
    return ` the key ${quotedKey(this.program.key)}`
  }

  groupIn(topology: Topology): GroupId {
    return topology.groupOf(this.#slot)
  }

  applied(answer: AppliedAnswer, group: GroupId): void {
    this.#ended({ answer, group })
  }

  failed(failure: Failure, outcome: Outcome): void {
    this.#ended({ failure, outcome })
  }
}
