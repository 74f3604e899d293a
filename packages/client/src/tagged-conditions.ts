// Runs the writes that depend on what a key holds, so that an entry which `get` misses is missing for them too (docs/internals/tags.md,
// "Conditions"). The shard decides alone unless it finds tags. Then the client checks them, and writes by version.
import {
  type CommandBody,
  type Condition,
  conditionHolds,
  dependsOnEntry,
  isAsStored,
  isKeyCommand,
  isTaggedValue,
  KEEPS_TAG_HEADER,
  type KeyCommandBody,
  outdatesMissingEntry,
  type Result,
  type TransactionChange,
} from '@quorate/protocol'
import type { CommandSequence } from './api/command-sequence.ts'
import type { Duration } from './api/duration.ts'
import { keyBytes } from './api/key.ts'
import { withNamedRejection } from './api/named-error.ts'
import { checkedTimeout, type Key, type OperationOptions, type SetOptions } from './api/options.ts'
import { withOwnValue } from './api/set-body.ts'
import type { QuorateCacheOptions } from './cache-options.ts'
import type { AppliedAnswer } from './calls/outcome.ts'
import type { DeadlineScope } from './compound/deadline-scope.ts'
import type { AnswerMapper } from './dispatch/user-call.ts'
import type { UndecidedAnswer } from './calls/call-order.ts'
import type { ReservedPlaces } from './calls/key-queues.ts'
import { nearName } from './near/near-cache.ts'
import type { Presence, TaggedPresence } from './tagged-presence.ts'
import { isLarge } from './values/large-value.ts'

type Body = CommandBody | CommandSequence
type Options = OperationOptions<Duration> & Pick<SetOptions, 'allowStale'>

/** A write whose key and value are its own, because the caller may reuse its arrays before the write is sent again. */
interface Write<T> {
  readonly key: Key
  readonly body: Body
  readonly options: Options
  readonly map: AnswerMapper<T>
  /** Counts the calls, so that none relies on a check that began before it. */
  readonly number: number
}

/** A check of a key that also holds for the next write in its queue, because the writes since have not changed what reads find. */
interface SharedCheck {
  /** Keys with equal hashes share a queue. */
  readonly name: string
  readonly presence: Presence
  /** The number of the last write that was called before the check began. */
  readonly upTo: number
  readonly allowStale: boolean
}

/** The steps of one undecided write. */
interface Decision<T> {
  readonly write: Write<T>
  readonly places: ReservedPlaces
  readonly scope: DeadlineScope
  /** Gives up the places, once the write's last command has started, and hands its check to the next write. */
  readonly passOn: (check: SharedCheck | null) => void
}

export class TaggedConditions {
  readonly #options: QuorateCacheOptions
  readonly #presence: TaggedPresence
  /** By the place of an undecided write. Without them, the calls on a busy key would each take three round trips, one after the other. */
  readonly #checks = new WeakMap<object, Promise<SharedCheck | null>>()
  #writes = 0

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
    const write = {
      key,
      body: body.op === 'set' ? withOwnValue(body) : body,
      options,
      map,
      number: (this.#writes += 1),
    }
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

  /** Later calls on the keys wait behind `places` until the write's last command has started. */
  #decide<T>(write: Write<T>, places: ReservedPlaces, timeoutMs: number): Promise<T> {
    const { scopes, clientOperations } = this.#options
    const [place] = write.body.op === 'transact' ? [] : places.values()
    const earlier = place?.previous ? this.#checks.get(place.previous) : undefined
    const { promise, resolve } = Promise.withResolvers<SharedCheck | null>()
    if (place !== undefined) this.#checks.set(place, promise)
    const passOn = (check: SharedCheck | null): void => {
      resolve(check)
      clientOperations.order.release(places)
    }
    return scopes.run({ timeoutMs, signal: write.options.signal }, async (scope) => {
      try {
        const shared = earlier === undefined ? null : await scope.race(earlier)
        const isValid =
          shared?.name === nearName(write.key) &&
          shared.allowStale === allowsStale(write) &&
          write.number <= shared.upTo
        for (let check = isValid ? shared : null; ; check = null) {
          const ended = await this.#attempt({ write, places, scope, passOn }, check)
          if (ended !== null) return ended.result
        }
      } finally {
        passOn(null)
      }
    })
  }

  /** Resolves with null if an entry has changed since it was checked. */
  async #attempt<T>(
    { write, places, scope, passOn }: Decision<T>,
    shared: SharedCheck | null,
  ): Promise<{ result: T } | null> {
    const { operations, clientOperations, runtime } = this.#options
    const { key, body, map } = write
    const inPlace = <R>(start: (rest: Options) => R): R =>
      clientOperations.order.within(places, () => start({ ...write.options, ...scope.callOptions() }))
    const send = (at: Key, other: Body): Promise<AppliedAnswer> =>
      inPlace((rest) => operations.run(at, other, rest, (answer) => answer))
    const remove = async (at: Key, entry: Presence): Promise<boolean> =>
      (await send(at, { op: 'del', condition: ifStored(entry) })).result.type !== 'lost'
    const resultOf = (answer: AppliedAnswer): T =>
      map(answer, undefined, undefined, write.options, runtime.clock.monotonicMs() + scope.remainingMs)
    const targets = body.op === 'transact' ? body.changes.filter(dependsOnEntry) : [{ ...body, key }]
    const upTo = shared?.upTo ?? this.#writes
    const found =
      shared === null
        ? await inPlace((rest) => Promise.all(targets.map((one) => this.#presence.read(one.key, rest))))
        : [shared.presence]
    const [first] = found as [Presence]
    const end = async (result: T | Promise<T>, presence: Presence | null): Promise<{ result: T }> => {
      passOn(presence && { name: nearName(key), presence, upTo, allowStale: allowsStale(write) })
      return { result: await result }
    }
    // Nothing is stored any more, but a load may begin before the write arrives.
    if (found.every(({ version }) => version === 0))
      return end(
        inPlace((options) => this.#sendVisibleOnly({ ...write, options })),
        first,
      )
    const failed = found.find((entry, at) => !holds(targets[at] as Body, entry))
    if (failed !== undefined && (body.op === 'transact' || !failed.isVisible)) {
      for (const [at, target] of targets.entries()) {
        const entry = found[at] as Presence
        const isOutdated = outdatesMissingEntry(target) && !entry.isVisible && entry.version > 0
        if (isOutdated && !(await remove(target.key, entry))) return null
      }
      return end(
        resultOf(answerAt(failed, lost(failed))),
        outdatesMissingEntry(body) ? { ...first, version: 0 } : first,
      )
    }
    const isCounting = !isKeyCommand(body) && body.op !== 'transact'
    const keepsValue = (body.op === 'touch' || body.op === 'persist') && body.condition.type === 'always'
    // The shard decides these by itself. By version, the touches of several clients would make each other fail.
    if (first.isVisible && (failed !== undefined || isCounting || keepsValue))
      return end(
        inPlace((rest) => operations.run(key, body, rest, map)),
        first,
      )
    if (isCounting) return remove(key, first).then(() => null)
    if (body.op !== 'transact' && body.op !== 'set' && !first.isVisible) {
      const result: Result =
        body.op === 'del' ? { type: 'deleted', existed: false } : { type: 'touched', version: 0 }
      return end(resultOf(answerAt(first, result)), first)
    }
    const answer = await send(key, byVersions(body, found))
    if (answer.result.type === 'lost') return null
    // Once the tags are gone, the shard can decide the next writes by itself, as if nothing were stored.
    return end(resultOf(answer), removesTags(body) ? { ...first, version: 0 } : null)
  }
}

const removesTags = (body: Body): boolean =>
  body.op === 'del' ||
  (body.op === 'set' &&
    (body.value.type === 'integer' || !(isLarge(body.value) || isTaggedValue(body.value.bytes))))

const allowsStale = <T>({ options }: Write<T>): boolean => options.allowStale === true

const lost = (entry: Presence): Result => ({
  type: 'lost',
  version: versionSeen(entry),
  value: null,
  valueOmitted: false,
})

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
