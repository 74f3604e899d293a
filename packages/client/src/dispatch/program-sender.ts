// The internal operation `runProgram`, with which the Redis port runs commands and scripts at a shard's leader.
import assert from 'node:assert/strict'
import {
  type GroupId,
  limits,
  pinnedDatabaseOf,
  type Program,
  programLimits,
  type ProgramResult,
} from '@quorate/protocol'
import type { Timer, Timers } from '@quorate/runtime'
import { borrowKeyBytes } from '../api/key.ts'
import { errorOf } from '../calls/failures.ts'
import type { UserOperations } from './user-operations.ts'

/** A large reply is acknowledged after this long even if the client is idle, because the shard has little space for such replies. */
const ACKNOWLEDGE_MS = 1_000
/** How long the client remembers that its token may not write. It avoids trying again, because the node logs each refusal. */
const READ_ONLY_MS = 10_000

const noBytes = new Uint8Array(0)

export class ProgramSender {
  readonly #operations: UserOperations
  readonly #timers: Timers
  readonly #acknowledgements = new Map<GroupId, Timer>()
  /** Set while the token is known to lack the right to write. */
  #readOnly: Timer | null = null
  #isClosed = false

  constructor(operations: UserOperations, timers: Timers) {
    this.#operations = operations
    this.#timers = timers
  }

  async run(given: Program): Promise<ProgramResult | null> {
    const { key, body, awaitsReply } = given
    // This throws KEY_INVALID for a key that could not be encoded.
    borrowKeyBytes(key)
    if (body.length > programLimits.bodyBytes) return { type: 'program', status: 'tooLarge', reply: noBytes }
    const isReadOnly = given.isReadOnly || this.#readOnly !== null
    const raisesLevel = !isReadOnly && (given.raisesLevel === true || pinnedDatabaseOf(key) !== undefined)
    const ended = await this.#operations.program({ key, body, isReadOnly, raisesLevel, awaitsReply })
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
      const result = await this.run({ key, body, isReadOnly: true })
      if (!this.#isClosed) this.#readOnly ??= this.#timers.after(READ_ONLY_MS, () => (this.#readOnly = null))
      return result
    }
    if (outcome === 'not-done' && failure.code === 'MIXED_VERSIONS' && !raisesLevel) return null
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
