// Runs the writes that depend on what a key holds, so that an entry which `get` misses is missing for them too (docs/internals/tags.md,
// "Conditions"). The shard decides alone unless it finds tags. Then the client checks them, and writes by version.
import {
  type CommandBody,
  type Condition,
  conditionHolds,
  dependsOnEntry,
  isAsStored,
  isKeyCommand,
  KEEPS_TAG_HEADER,
  type KeyCommandBody,
  type Result,
  type TransactionChange,
} from '@quorate/protocol'
import type { CommandSequence } from './api/command-sequence.ts'
import type { Duration } from './api/duration.ts'
import { keyBytes } from './api/key.ts'
import { withNamedRejection } from './api/named-error.ts'
import { checkedTimeout, type Key, type OperationOptions } from './api/options.ts'
import { withOwnValue } from './api/set-body.ts'
import type { QuorateCacheOptions } from './cache-options.ts'
import type { AppliedAnswer } from './calls/outcome.ts'
import type { DeadlineScope } from './compound/deadline-scope.ts'
import type { AnswerMapper } from './dispatch/user-call.ts'
import type { UndecidedAnswer } from './order/call-order.ts'
import type { ReservedPlaces } from './order/key-queues.ts'
import type { Presence, TaggedPresence } from './tagged-presence.ts'
import { isLarge } from './values/large-value.ts'

type Body = CommandBody | CommandSequence
type Options = OperationOptions<Duration>

/** A write whose key and value are its own, because the caller may reuse its arrays before the write is sent again. */
interface Write<T> {
  readonly key: Key
  readonly body: Body
  readonly options: Options
  readonly map: AnswerMapper<T>
}

export class TaggedConditions {
  readonly #options: QuorateCacheOptions
  readonly #presence: TaggedPresence

  constructor(options: QuorateCacheOptions, presence: TaggedPresence) {
    this.#options = options
    this.#presence = presence
  }

  /** Like `UserOperations.run`. */
  run<T>(given: Key, body: Body, options: Options, map: AnswerMapper<T>): Promise<T> {
    const { operations, codec, clientOperations, removals } = this.#options
    if (!dependsOnEntry(body) || isAsStored(options) || KEEPS_TAG_HEADER in codec)
      return operations.run(given, body, options, map)
    const key = typeof given === 'string' ? given : keyBytes(given)
    const write = { key, body: body.op === 'set' ? withOwnValue(body) : body, options, map }
    if (body.op !== 'set' || !isLarge(body.value)) return this.#sendVisibleOnly(write)
    // A large value travels in a program, whose condition sees whatever is stored.
    const timeoutMs = checkedTimeout(options.timeout, this.#options.timeoutMs)
    removals.sendAhead(key)
    const places = clientOperations.order.reserve([key], 'write', Infinity)
    return withNamedRejection(this.#decide(write, places, timeoutMs), 'set', key)
  }

  #sendVisibleOnly<T>(write: Write<T>): Promise<T> {
    const { key, body, options, map } = write
    const mapOrDecide: AnswerMapper<T | Promise<T>> = (answer, age, cached, own, deadlineAt = 0) => {
      if (answer.result.type !== 'undecided') return map(answer, age, cached, own, deadlineAt)
      const timeoutMs = deadlineAt - this.#options.runtime.clock.monotonicMs()
      return this.#decide(write, (answer as UndecidedAnswer).places, timeoutMs)
    }
    return this.#options.operations.run(key, visibleOnly(body), options, mapOrDecide) as Promise<T>
  }

  /** Later calls on the keys wait behind `places` until the write has its result. */
  #decide<T>(write: Write<T>, places: ReservedPlaces, timeoutMs: number): Promise<T> {
    const { scopes, clientOperations } = this.#options
    return scopes.run({ timeoutMs, signal: write.options.signal }, async (scope) => {
      try {
        for (;;) {
          const ended = await this.#attempt(write, places, scope)
          if (ended !== null) return ended.result
        }
      } finally {
        clientOperations.order.release(places)
      }
    })
  }

  /** Resolves with null if an entry has changed since it was checked. */
  async #attempt<T>(
    write: Write<T>,
    places: ReservedPlaces,
    scope: DeadlineScope,
  ): Promise<{ result: T } | null> {
    const { operations, clientOperations, runtime } = this.#options
    const { key, body, map } = write
    const inPlace = <R>(start: (rest: Options) => R): R =>
      clientOperations.order.within(places, () => start({ ...write.options, ...scope.callOptions() }))
    const send = (other: Body): Promise<AppliedAnswer> =>
      inPlace((rest) => operations.run(key, other, rest, (answer) => answer))
    const end = async (answer: AppliedAnswer): Promise<{ result: T }> => {
      const deadlineAt = runtime.clock.monotonicMs() + scope.remainingMs
      return { result: await map(answer, undefined, undefined, write.options, deadlineAt) }
    }
    const targets = body.op === 'transact' ? body.changes.filter(dependsOnEntry) : [{ ...body, key }]
    const found = await inPlace((rest) =>
      Promise.all(targets.map((one) => this.#presence.read(one.key, rest))),
    )
    const [first] = found as [Presence]
    const failed = found.find((entry, at) => !holds(targets[at] as Body, entry))
    if (failed !== undefined && (body.op === 'transact' || !failed.isVisible))
      return end(
        answerAt(failed, { type: 'lost', version: versionSeen(failed), value: null, valueOmitted: false }),
      )
    // Nothing is stored any more, but a load may begin before the write arrives.
    if (found.every(({ version }) => version === 0))
      return { result: await inPlace((options) => this.#sendVisibleOnly({ ...write, options })) }
    const isCounting = !isKeyCommand(body) && body.op !== 'transact'
    // The shard refuses these by itself, and its answer has the value that they found.
    if (failed !== undefined || (isCounting && first.isVisible)) return end(await send(body))
    if (isCounting) {
      await send({ op: 'del', condition: ifStored(first) })
      return null
    }
    if (body.op !== 'transact' && body.op !== 'set' && !first.isVisible)
      return end(
        answerAt(
          first,
          body.op === 'del' ? { type: 'deleted', existed: false } : { type: 'touched', version: 0 },
        ),
      )
    const answer = await send(byVersions(body, found))
    return answer.result.type === 'lost' ? null : end(answer)
  }
}

function visibleOnly(body: Body): Body {
  // The flag comes first, because V8 is slow to add a property to a copy.
  if (!('before' in body)) return { visibleOnly: true, ...body }
  return {
    visibleOnly: true,
    ...body,
    before: { commands: body.before.commands.map(visibleOnly), answers: [] },
  }
}

/** Returns the write with conditions that hold only while the entries are those in `found`, one for each change that depends on its entry. */
function byVersions(
  body: KeyCommandBody | Extract<Body, { op: 'transact' }>,
  found: readonly Presence[],
): Body {
  if (body.op !== 'transact') return { ...body, condition: ifStored(found[0] as Presence) }
  let at = 0
  const byVersion = (change: TransactionChange): TransactionChange => {
    if (!dependsOnEntry(change)) return change
    const entry = found[at++] as Presence
    const condition = ifStored(entry)
    if (entry.isVisible) return { ...change, condition }
    return change.op === 'set'
      ? { ...change, condition, keeps: undefined }
      : { op: 'check', key: change.key, condition }
  }
  return { op: 'transact', changes: body.changes.map(byVersion) }
}

const holds = (write: Body, entry: Presence): boolean =>
  !('condition' in write) || conditionHolds(write.condition, versionSeen(entry))

const versionSeen = ({ isVisible, version }: Presence): number => (isVisible ? version : 0)

const ifStored = ({ version }: Presence): Condition =>
  version === 0 ? { type: 'ifAbsent' } : { type: 'ifVersion', version }

const answerAt = ({ position }: Presence, result: Result): AppliedAnswer => ({
  type: 'applied',
  position,
  result,
})
