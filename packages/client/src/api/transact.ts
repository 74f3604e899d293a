// The changes of `transact`: their public types, their limits, and their conversion to the wire format.
import {
  classOrKept,
  compareBytes,
  type TransactionChange,
  limits,
  QuorateError,
  quotedPrefix,
  slotOf,
} from '@quorate/protocol'
import type { Codec } from '../values/codec.ts'
import { encodeUserValue } from '../values/value.ts'
import { argumentInvalid } from './argument-invalid.ts'
import { conditionOf } from './condition.ts'
import type { Duration } from './duration.ts'
import { keyBytes } from './key.ts'
import { nameByStoredKey, nameInPlace } from './named-error.ts'
import { checkOptions } from './option-rules.ts'
import { checkedFlag, type EvictOption, type Key, type SetOptions, type TtlOption } from './options.ts'
import { withOwnValue } from './set-body.ts'
import { checkedTtl, ttlOf } from './ttl.ts'

/** The condition of a change: at most one of the three. A transaction changes no entry that reads find unless all its conditions hold. */
export type ChangeCondition = Pick<SetOptions, 'ifVersion' | 'ifAbsent' | 'ifPresent'>

/**
 * What a transaction does to one key.
 *
 * - `set`, `del`, `touch` and `persist` work like the methods of the same name.
 * - `replace` writes only the value: an existing entry keeps its time to live and its `evict`, and a new entry gets the keyspace's
 * `ttl`.
 * - `check` changes nothing, and only adds its condition.
 */
export type Change<Value = unknown, Time extends Duration = number> = {
  readonly key: Key
} & ChangeCondition &
  (
    | ({ readonly op: 'set'; readonly value: Value } & TtlOption<Time> & EvictOption)
    | { readonly op: 'replace'; readonly value: Value }
    | { readonly op: 'touch'; readonly ttl: Time }
    | { readonly op: 'del' | 'persist' | 'check' }
  )

/** The key under which a keyspace adds its `ttl` to a `replace`. @internal */
export const TTL_IF_CREATED: unique symbol = Symbol('ttlIfCreated')

/** The key under which `update` gives a `replace` the time to live of the existing entry. @internal */
export const NEW_TTL: unique symbol = Symbol('newTtl')

interface ReplaceTtls {
  readonly [TTL_IF_CREATED]?: number | undefined
  readonly [NEW_TTL]?: number | undefined
}

/** The result of a transaction. */
export interface Transacted {
  /** False if a condition did not hold: then nothing has changed. */
  readonly applied: boolean
  /** If applied, the highest version that the transaction wrote. Otherwise the version of the entry that failed its condition, or 0. */
  readonly version: number
}

/**
 * The maximum total size of a transaction's keys and values, chosen so that they fit in one request section with their encoding overhead.
 */
export const TRANSACTION_BYTES_MAX = 3_000_000

export const severalSlots = (): QuorateError =>
  argumentInvalid(
    'the keys of a transaction must all be in one slot',
    'use the keys of one database, such as cache.database(0), or give the keys the same hash tag in braces: {user7}name, {user7}mail',
  )

export const tooManyBytes = (got: number | string): QuorateError =>
  new QuorateError(
    'VALUE_TOO_LARGE',
    'not-done',
    `a transaction may have at most ${TRANSACTION_BYTES_MAX} bytes of keys and values, got ${got}`,
  )

/** @throws QuorateError `ARGUMENT_INVALID`, `not-done`, for example if the caller has mistaken `transact` for `transaction`. */
export function listOfChanges<T>(changes: Iterable<T>): T[] {
  if (typeof changes?.[Symbol.iterator] === 'function') return [...changes]
  const error = argumentInvalid(
    `transact takes a list of changes, got ${typeof changes}`,
    'pass a function to transaction',
  )
  throw nameInPlace(error, 'transact', undefined)
}

/**
 * Validates and encodes the changes, and returns them in wire order (sorted by key).
 * @throws QuorateError `ARGUMENT_INVALID`, or any validation error of a single write; `not-done`.
 */
export function wireChanges(changes: Iterable<Change<unknown, Duration>>, codec: Codec): TransactionChange[] {
  // Copy each encoded value, because a codec may reuse its output buffer.
  const wanted = inWireOrder(listOfChanges(changes).map((change) => copied(wireChange(change, codec))))
  const [first] = wanted
  for (const [at, { key }] of wanted.entries()) {
    const before = wanted[at - 1]
    if (before !== undefined && compareBytes(before.key, key) === 0)
      throw nameByStoredKey(
        argumentInvalid(`a transaction cannot change the key ${quotedPrefix(key)} twice`),
        'transact',
        key,
      )
    if (first !== undefined && slotOf(key) !== slotOf(first.key)) throw severalSlots()
  }
  return wanted
}

/** @throws QuorateError `ARGUMENT_INVALID` or `VALUE_TOO_LARGE`, `not-done`, if they exceed a limit. */
export function inWireOrder(wanted: readonly TransactionChange[]): TransactionChange[] {
  if (wanted.length === 0 || wanted.length > limits.sectionCommands)
    throw argumentInvalid(
      `a transaction must have 1 to ${limits.sectionCommands} changes, got ${wanted.length}`,
    )
  const bytes = wanted.reduce((sum, change) => sum + bytesOf(change), 0)
  if (bytes > TRANSACTION_BYTES_MAX) throw tooManyBytes(bytes)
  return wanted.toSorted((one, other) => compareBytes(one.key, other.key))
}

const copied = (change: TransactionChange): TransactionChange =>
  change.op === 'set' ? withOwnValue(change) : change

const bytesOf = (change: TransactionChange): number =>
  change.key.length +
  (change.op === 'set' && change.value.type === 'bytes' ? change.value.bytes.byteLength : 0)

function wireChange(change: Change<unknown, Duration>, codec: Codec): TransactionChange {
  const common = { key: keyBytes(change.key), condition: conditionOf(change) }
  switch (change.op) {
    case 'set': {
      checkOptions(change, 'the change set')
      const value = encodeUserValue(change.value, codec, limits.valueBytes)
      const set = {
        op: 'set',
        ...common,
        value,
        ttl: ttlOf(change),
        entryClass: classOrKept(change, value),
      } as const
      return checkedFlag(change.evict ?? true, 'evict') ? set : { ...set, evict: false }
    }
    case 'replace': {
      checkOptions(change, 'the change replace')
      const value = encodeUserValue(change.value, codec, limits.valueBytes)
      const entryClass = classOrKept(change, value)
      const { [TTL_IF_CREATED]: ttl = 0, [NEW_TTL]: newTtl } = change as ReplaceTtls
      return newTtl === undefined
        ? { op: 'set', ...common, entryClass, value, ttl, keeps: true }
        : { op: 'set', ...common, entryClass, value, ttl: newTtl, keeps: 'pin' }
    }
    case 'touch':
      checkOptions(change, 'the change touch')
      return { op: 'touch', ...common, ttl: checkedTtl(change.ttl) }
    case 'del':
    case 'persist':
    case 'check':
      checkOptions(change, `the change ${change.op}`)
      return { op: change.op, ...common }
    default:
      throw argumentInvalid(`unknown transaction op ${JSON.stringify((change as { op: unknown }).op)}`)
  }
}
