// Runs programs at a shard's leader: the commands and scripts of the Redis port, and the client's calls on collections.
import assert from 'node:assert/strict'
import {
  decodeStoredReplyRequest,
  encodeStoredReplyRequest,
  type GroupId,
  largeProgramLimits,
  limits,
  overloadError,
  type Program,
  programLimits,
  type ProgramResult,
  QuorateError,
  REFUSED,
  type Refused,
} from '@quorate/protocol'
import { type Clock, messageOf, type Timer, type Timers } from '@quorate/runtime'
import { borrowKeyBytes } from '../api/key.ts'
import { isUnavailable } from '../api/unavailable.ts'
import { errorOf } from '../calls/failures.ts'
import type { CallResult } from '../calls/outcome.ts'
import type { Sharing } from '../calls/program-call.ts'
import { mayConcernOnePart } from '../calls/retry-policy.ts'
import { READ_ONLY_MS } from '../limits.ts'
import type { ClientRuntime } from '../runtime.ts'

/** A large reply is acknowledged after this long even if the client is idle, because the shard has little space for such replies. */
const ACKNOWLEDGE_MS = 1_000
/** How often a large program runs if its reply is lost each time. It has changed nothing, so the caller can then try again. */
const RUNS_MAX = 4
/** The pause before a stored reply is requested again, in ms. */
const STORED_REPLY_PAUSE_MS = 250

const noBytes = new Uint8Array(0)

export interface ProgramStarter {
  program(program: Program & Sharing): Promise<CallResult>
}

export class ProgramSender {
  readonly #operations: ProgramStarter
  readonly #timers: Timers
  readonly #clock: Clock
  readonly #acknowledgements = new Map<GroupId, Timer>()
  /** Set while the token is known to lack the right to write. */
  #readOnly: Timer | null = null
  #isClosed = false

  constructor(operations: ProgramStarter, { timers, clock }: ClientRuntime) {
    this.#operations = operations
    this.#timers = timers
    this.#clock = clock
  }

  run(program: Program & Sharing): Promise<ProgramResult | Refused> {
    return program.isLarge === true ? this.#runLarge(program) : this.#send(program)
  }

  async #runLarge(program: Program): Promise<ProgramResult | Refused> {
    for (let runs = 0; runs < RUNS_MAX; runs += 1) {
      const result = await this.#send(program)
      assert(result !== REFUSED, 'a large program is shared')
      if (result.status === 'replyInRows') return this.#takeStoredReply(program, result.reply)
      if (result.status !== 'replyDropped') return result
    }
    throw overloadError('slow_client', `the reply of a large command was lost ${RUNS_MAX} times`)
  }

  /** Reads the reply that the shard keeps in rows, and releases the rows. `body` is the program that reads them. */
  async #takeStoredReply({ key, awaitsReply, onOutage }: Program, body: Uint8Array): Promise<ProgramResult> {
    const startedAt = this.#clock.monotonicMs()
    for (;;) {
      try {
        const stored = decodeStoredReplyRequest(body)
        const result = await this.#send({ key, body, isReadOnly: true, isLarge: true, onOutage })
        if (stored === null || result === REFUSED || result.status !== 'replied')
          throw new Error('the shard no longer has it')
        const release = encodeStoredReplyRequest({ action: 'release', id: stored.id })
        // If the release fails, the rows expire.
        void this.#operations.program({
          key: Uint8Array.from(key),
          body: release,
          isReadOnly: false,
          isLarge: true,
        })
        return result
      } catch (error) {
        const waitMs = awaitsReply?.() === true ? limits.sessionIdleMs : limits.operationTimeoutMsMax
        const isLate = this.#clock.monotonicMs() - startedAt >= waitMs
        if (!isUnavailable(error) || this.#isClosed || isLate) throw unreadReplyError(error)
        onOutage?.()
      }
      await new Promise<void>((resolve) => void this.#timers.after(STORED_REPLY_PAUSE_MS, resolve))
    }
  }

  async #send(given: Program & Sharing): Promise<ProgramResult | Refused> {
    const {
      key,
      body,
      awaitsReply,
      laterBody,
      isAborted,
      onOutage,
      reportsVersions,
      mayBlock,
      calls,
      isLarge = false,
      isShared = false,
    } = given
    // This throws KEY_INVALID for a key that could not be encoded.
    borrowKeyBytes(key)
    if (body.length > (isLarge ? largeProgramLimits : programLimits).bodyBytes)
      return { type: 'program', status: 'tooLarge', reply: noBytes }
    const isReadOnly = given.isReadOnly || this.#readOnly !== null
    const ended = await this.#operations.program({
      key,
      body,
      isReadOnly,
      isLarge,
      isShared,
      awaitsReply,
      laterBody,
      isAborted,
      onOutage,
      reportsVersions,
      mayBlock,
      calls,
    })
    if ('answer' in ended) {
      const { result } = ended.answer
      assert(result.type === 'program', 'the link accepted another result for a program')
      if (!isReadOnly && result.reply.length > limits.storedAnswerBytes)
        this.#acknowledgeLater(ended.group, key)
      return result
    }
    const { failure, outcome } = ended
    if (outcome === 'not-done' && failure.code === 'NOT_ALLOWED' && !isReadOnly) {
      // A token that may not write cannot open a session, but its scripts may still read.
      const result = await this.#send({ ...given, isReadOnly: true })
      if (!this.#isClosed) this.#readOnly ??= this.#timers.after(READ_ONLY_MS, () => (this.#readOnly = null))
      return result
    }
    if (outcome === 'not-done' && isShared && mayConcernOnePart(failure)) return REFUSED
    throw errorOf(failure, outcome)
  }

  close(): void {
    this.#isClosed = true
    this.#readOnly?.cancel()
    for (const timer of this.#acknowledgements.values()) timer.cancel()
  }

  /** Sends an empty program, which does nothing but carry the session's `ackedUpTo`. */
  #acknowledgeLater(group: GroupId, key: Uint8Array): void {
    if (this.#isClosed || this.#acknowledgements.has(group)) return
    const program = { key: Uint8Array.from(key), body: noBytes, isReadOnly: false }
    const timer = this.#timers.after(ACKNOWLEDGE_MS, () => {
      this.#acknowledgements.delete(group)
      void this.#operations.program(program)
    })
    this.#acknowledgements.set(group, timer)
  }
}

function unreadReplyError(cause: unknown): QuorateError {
  const code = cause instanceof QuorateError ? cause.code : 'TIMEOUT'
  const message = `the command was executed, but its reply could not be read: ${messageOf(cause)}`
  return new QuorateError(code, 'unknown', message, { hint: 'do not repeat the command', cause })
}
