// Reports the end of operations to the observers of the client and of the call.
import { type GroupId, keyOfDraft, type Outcome, withoutDatabase } from '@quorate/protocol'
import type { Duration } from '../api/duration.ts'
import { databaseIn } from '../api/in-database.ts'
import { isRepeat } from '../api/is-repeat.ts'
import type { OperationEvent, OperationOptions } from '../api/options.ts'
import type { Age, AppliedAnswer, Failure } from '../calls/outcome.ts'
import type { Events } from '../observe/events.ts'
import { failedEvent } from '../observe/failed-event.ts'
import type { UserCall } from './user-call.ts'

export class Observers {
  readonly #observer: OperationOptions['observer']
  readonly #events: Events

  constructor(observer: OperationOptions['observer'], events: Events) {
    this.#observer = observer
    this.#events = events
  }

  has(options: OperationOptions<Duration>): boolean {
    return this.#observer !== undefined || options.observer !== undefined
  }

  /** Must be called while the call has its draft, like `failed`. */
  applied(call: UserCall, last: AppliedAnswer, group: GroupId, age: Age): void {
    // Nothing has happened yet. The read and the write that follow have events of their own.
    if (last.result.type === 'undecided') return
    const { op, options, attempts, snapshot } = call
    for (const [at, key] of keysOf(call).entries()) {
      const answer = snapshot?.answers[at]
      const { position, result } = answer?.type === 'applied' ? answer : last
      const event = { op, key, outcome: 'ok', code: null, group, position, result, attempts } as const
      this.notify(options, age === undefined ? event : { ...event, age })
    }
  }

  failed(call: UserCall, { code }: Failure, outcome: Outcome): void {
    for (const key of keysOf(call))
      this.notify(call.options, failedEvent(call.op, key, code, outcome, call.attempts))
  }

  /** Calls the observers. Their exceptions are caught, so that this operation and the others in the same frame still settle. */
  notify(options: OperationOptions<Duration>, stored: OperationEvent): void {
    const database = databaseIn(options)?.number
    const own = database === undefined ? stored : { ...stored, key: withoutDatabase(stored.key), database }
    const event: OperationEvent = isRepeat(options) ? { ...own, isRepeat: true } : own
    for (const observer of [this.#observer, options.observer]) {
      try {
        observer?.(event)
      } catch (error) {
        this.#events.emit('error', { error })
      }
    }
  }
}

/** Returns copies, which an observer may keep or change. */
const keysOf = (call: UserCall): Uint8Array[] =>
  call.snapshot?.keys.map((key) => new Uint8Array(key)) ?? [
    keyOfDraft(call, call.op === 'get' ? 'read' : 'write'),
  ]
