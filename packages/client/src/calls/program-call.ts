// The call that runs a program at its shard's leader. It travels alone, because the answers of one request must fit into one frame.
import {
  type AbortCheck,
  FRAGMENT_BYTES,
  type GroupId,
  limits,
  type Outcome,
  type Program,
  slotOf,
} from '@quorate/protocol'
import { SILENCE_MS_MAX } from '../limits.ts'
import type { Topology } from '../route/topology.ts'
import { Call } from './call.ts'
import type { AppliedAnswer, CallResult, Failure } from './outcome.ts'
import { retryActionFor } from './retry-policy.ts'

const noBytes = new Uint8Array(0)
export const uncheckedRetry: Failure = {
  code: 'VALUE_TOO_LARGE',
  message:
    "the command is too large for the memory of its shard's new leader, but the previous leader may have executed it",
}

export interface Sharing {
  /** See `SharedProgram`. */
  readonly isShared?: boolean
  /** The user's calls that the program is sent for, if any. */
  readonly calls?: readonly Call[] | undefined
}

export class ProgramCall extends Call {
  readonly program: Program
  #body: Uint8Array
  readonly #slot: number
  /** From this monotonic time in ms on, the shard may have ended the session and forgotten the reply. */
  readonly #replyKeptUntil: number
  readonly #ended: (result: CallResult) => void

  constructor(
    program: Program & Sharing,
    now: number,
    timeoutMs: number,
    ended: (result: CallResult) => void,
  ) {
    super('program', now, timeoutMs)
    this.program = program
    this.#body = program.body
    this.isShared = program.isShared === true
    this.#slot = slotOf(program.key)
    this.#replyKeptUntil = now + limits.sessionIdleMs
    this.#ended = ended
    this.isUnbatched = true
  }

  get needsFragments(): boolean {
    return this.program.isLarge === true && this.program.body.length > FRAGMENT_BYTES
  }

  /** The body as it appears in the `requests` frame. */
  get framedBody(): Uint8Array {
    return this.needsFragments ? noBytes : this.#body
  }

  get bytes(): number {
    return this.program.key.length + this.framedBody.length
  }

  override get attemptMs(): number {
    return this.program.isLarge === true ? SILENCE_MS_MAX : super.attemptMs
  }

  override get abortCheck(): AbortCheck | undefined {
    return this.program.isAborted
  }

  /** A large value has no draft and so takes no room, but it must not be sent before an older write that would undo it. */
  override get needsRoom(): boolean {
    return this.program.isLarge === true && this.abortCheck === undefined
  }

  override get isAborted(): boolean {
    if (super.isAborted) return true
    if (this.program.laterBody !== undefined) this.#body = this.program.laterBody()
    return false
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
    this.#body = this.program.laterBody?.() ?? this.#body
    return true
  }

  override get keys(): readonly Uint8Array[] {
    return [this.program.key]
  }

  override target(quote: (key: Uint8Array) => string): string {
    return ` the key ${quote(this.program.key)}`
  }

  groupIn(topology: Topology): GroupId {
    return topology.groupOf(this.#slot)
  }

  /** A leader that lacks the memory for the body answers at position zero, without looking for an earlier attempt. */
  isUncheckedRetry({ position }: AppliedAnswer): boolean {
    return this.needsFragments && this.kind === 'write' && this.openAttempts > 1 && position.t === 0
  }

  applied(answer: AppliedAnswer, group: GroupId): void {
    this.#ended({ answer, group })
  }

  failed(failure: Failure, outcome: Outcome): void {
    this.#ended({ failure, outcome })
  }
}
