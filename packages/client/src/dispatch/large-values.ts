// Completes the operations on large values, each with one large program (docs/internals/collections.md, "Large values").
//
// An ordinary read that finds a head goes on with a read-only large program, `GETVALUE`, which returns the key's state at that later
// time, with its own version and deadline. Concurrent reads that found the same version share that program. For `has`, the program reads
// the first page and returns only the value's tags.
import assert from 'node:assert/strict'
import {
  decodeLargeValueReply,
  decodeLimitError,
  encodeLargeHeaderRead,
  encodeLargeRead,
  encodeLargeWrite,
  type GroupId,
  KeyMap,
  largeWriteOutcomes,
  limits,
  type Position,
  type Result,
  type ValueReply,
} from '@quorate/protocol'
import { keyName } from '../api/key.ts'
import type { SetBody } from '../api/set-body.ts'
import { aborted, explain, timedOut } from '../calls/failures.ts'
import type { Age, AppliedAnswer, CallResult, Failure } from '../calls/outcome.ts'
import { ProgramCall } from '../calls/program-call.ts'
import { failureOfReply, quotaFailureOf } from '../calls/program-failures.ts'
import { copyOf } from '../near/near-cache.ts'
import type { ClientRuntime } from '../runtime.ts'
import { onAbort } from '../time/abort-listeners.ts'
import { IF_LARGE, type IfLargeOption } from '../values/large-value.ts'
import type { CallDispatcher } from './call-dispatcher.ts'
import type { UserCall } from './user-call.ts'

type Failed = Extract<CallResult, { readonly failure: Failure }>

type Replied = ValueReply & {
  readonly position: Position
  readonly group: GroupId
}

/** An ordinary read that has found a head. */
export interface FoundHead {
  readonly key: Uint8Array
  readonly version: number
  readonly age: Age
}

/** Ends one read with the result of a shared program. */
type Reader = (result: CallResult, isLast: boolean) => void

/** A program in flight, and the reads that wait for it. */
interface SharedRead {
  readonly sent: ProgramCall
  readonly readers: Set<Reader>
}

export class LargeValues {
  readonly #calls: CallDispatcher
  readonly #timers: ClientRuntime['timers']
  /**
   * The programs in flight, by the version and the key of the head that their readers found. A program may be older than its reader,
   * but it returns that version or a later state, which was current after the reader had found the head.
   */
  readonly #reads = new KeyMap<string, SharedRead>()

  constructor(calls: CallDispatcher, timers: ClientRuntime['timers']) {
    this.#calls = calls
    this.#timers = timers
  }

  /** Returns the program that ends the `set` once it is started, or null if the `set` has already failed. Copies the value at once. */
  prepareWrite(
    call: UserCall,
    key: Uint8Array,
    { value, condition, ttl, evict, entryClass }: SetBody,
  ): ProgramCall | null {
    assert(value.type === 'bytes', 'an integer is never large')
    const { bytes } = value
    const { [IF_LARGE]: ifLarge } = call.options as UserCall['options'] & IfLargeOption
    if (ifLarge === 'refuse') {
      call.failed(needsOption(bytes.length), 'not-done')
      return null
    }
    const mode = ifLarge ?? (evict === false ? 'pinned' : 'evictable')
    const body = encodeLargeWrite(key, { bytes, condition, ttl, mode })
    const program = { key, body, isReadOnly: false, isLarge: true, entryClass }
    const sent = new ProgramCall(program, this.#calls.now, call.timeoutMs, (result) => {
      call.attempts = sent.attempts
      const ended = repliedIn(result, key)
      if ('failure' in ended) return call.failed(ended.failure, ended.outcome)
      const { position, group } = ended
      return call.finish({ type: 'applied', position, result: writeResultOf(ended) }, group, undefined)
    })
    return sent
  }

  /** Ends a read with the key's whole value or its header. The key may have changed since the head was read, and may even be missing. */
  read(call: UserCall, head: FoundHead): void {
    const { signal } = call.options
    const name = `${call.isHeaderRead ? 'header' : 'value'} ${head.version} ${keyName(head.key)}`
    const running = this.#reads.get(name)
    const { sent, readers } = running ?? this.#share(name, head.key, call)
    const leave = (): void => {
      readers.delete(reader)
      timer.cancel()
      stopListening?.()
    }
    const fail = (failure: Failure): void => {
      leave()
      call.failed(failure, 'not-done')
    }
    const reader: Reader = (result, isLast) => {
      leave()
      const { now, isClosed } = this.#calls
      // Only the last reader gets the bytes themselves, because a user may modify them.
      if ('answer' in result)
        call.finish(isLast ? result.answer : copyOf(result.answer), result.group, head.age)
      // The program has ended at the earlier deadline of another read. Any other failure would only repeat.
      else if (!isClosed && sent.deadlineAt <= now && now < call.deadlineAt) this.read(call, head)
      else call.failed(result.failure, 'not-done')
    }
    const timer = this.#timers.after(Math.max(0, call.deadlineAt - this.#calls.now), () =>
      fail(explain(timedOut, sent.lastFailure, 'not-done')),
    )
    const stopListening = signal === undefined ? undefined : onAbort(signal, () => fail(aborted(signal)))
    readers.add(reader)
    if (running === undefined) this.start(sent, call)
  }

  /** Registers a program that reads the key, without starting it. */
  #share(name: string, key: Uint8Array, { timeoutMs, isHeaderRead }: UserCall): SharedRead {
    const body = isHeaderRead ? encodeLargeHeaderRead(key) : encodeLargeRead(key)
    const program = { key, body, isReadOnly: true, isLarge: true }
    const readers = new Set<Reader>()
    const sent = new ProgramCall(program, this.#calls.now, timeoutMs, (result) => {
      this.#reads.delete(name)
      const ended = repliedIn(result, key)
      const shared = 'failure' in ended ? ended : { answer: readAnswerOf(ended), group: ended.group }
      for (const reader of readers) reader(shared, readers.size === 1)
    })
    const read = { sent, readers }
    this.#reads.set(name, read)
    return read
  }

  /** Starts a program with the call's deadline, because the user's timeout began before the program. */
  start(sent: ProgramCall, { deadlineAt }: UserCall): void {
    sent.deadlineAt = deadlineAt
    this.#calls.start(sent, this.#calls.now)
  }
}

/** The head is the program's last effect, so the position has its version. */
function writeResultOf({ integers: [outcome, version = 0], position }: Replied): Result {
  if (outcome === largeWriteOutcomes.written) return { type: 'written', version: position.version }
  return { type: 'lost', version, value: null, valueOmitted: outcome === largeWriteOutcomes.foundValue }
}

function readAnswerOf({ integers, value, position }: Replied): AppliedAnswer {
  const [version = 0, expiresAt = 0, t = position.t] = integers
  const result: Result = value === null ? { type: 'absent' } : { type: 'entry', version, expiresAt, value }
  return { type: 'applied', position: { ...position, t }, result }
}

function repliedIn(ended: CallResult, key: Uint8Array): Replied | Failed {
  if ('failure' in ended) return ended
  const { result, position } = ended.answer
  assert(result.type === 'program', 'the link accepted another result for a program')
  if (result.status === 'tooLarge') return notDone(failureOfReply(decodeLimitError(result.reply)))
  const full = quotaFailureOf(result.status, key)
  if (full !== null) return notDone(full)
  try {
    const reply = decodeLargeValueReply(result.reply)
    return reply.type === 'error'
      ? notDone(failureOfReply(reply.error))
      : { ...reply, position, group: ended.group }
  } catch (cause) {
    const failure: Failure = {
      code: 'BAD_FRAME',
      message: 'cannot decode the reply for a large value',
      cause,
    }
    return { failure, outcome: 'unknown' }
  }
}

const notDone = (failure: Failure): Failed => ({ failure, outcome: 'not-done' })

const needsOption = (bytes: number): Failure => ({
  code: 'VALUE_TOO_LARGE',
  message: `it has ${bytes} bytes, and getOrSet stores more than ${limits.valueBytes} only with the option allowLarge`,
})
