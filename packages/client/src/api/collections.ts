// The public types of collections (docs/guide/collections.md).
import type { Codec } from '../values/codec.ts'
import type { CodecName } from '../values/value.ts'
import type { Duration } from './duration.ts'
import type { Key, OperationOptions } from './options.ts'

/** Options of `sortedSet` and `stringSet`. */
export interface CollectionOptions<Time extends Duration = number> {
  /**
   * The whole collection expires this many ms after the last call that adds to it or sets something in it. Default: the keyspace's `ttl`.
   * Without either, no call changes the collection's time to live.
   */
  readonly ttl?: Time | undefined
}

/** Options of `list` and `hash`. */
export interface ValueCollectionOptions<Time extends Duration = number> extends CollectionOptions<Time> {
  /** How values become bytes. `text` stores strings as they are, like a Redis client. Default `json`, whatever the keyspace's codec. */
  readonly codec?: CodecName | 'text' | Codec | undefined
}

/**
 * Opens the collections of the Redis port, which Redis clients read and write too. Opening sends no request. A collection begins with its
 * first element, and its key is deleted with its last. Every call is linearizable, and rejects with `WRONG_TYPE` if the key holds
 * something else. The methods throw `KEY_INVALID` or `ARGUMENT_INVALID`, which includes their use in a keyspace with tags.
 */
export interface Collections<Default = unknown> {
  /** Returns the sorted set at this key. */
  sortedSet(key: Key, options?: CollectionOptions<Duration>): SortedSet
  /** Returns the list at this key. The type of its values is not checked at run time. */
  list<Value = Default>(key: Key, options?: ValueCollectionOptions<Duration>): List<Value>
  /** Returns the hash at this key. The type of its values is not checked at run time. */
  hash<Value = Default>(key: Key, options?: ValueCollectionOptions<Duration>): Hash<Value>
  /** Returns the set at this key. */
  stringSet(key: Key, options?: CollectionOptions<Duration>): StringSet
}

/**
 * What all collections have. `for await` reads a collection in pages, each at a moment of its own and within the client's `timeout`. An
 * element that does not change meanwhile appears exactly once.
 */
export interface CollectionOf<Element> extends AsyncIterable<Element> {
  /** Resolves with the number of elements. */
  size(options?: OperationOptions<Duration>): Promise<number>
  /** Deletes all elements at one moment, and resolves with their number. */
  clear(options?: OperationOptions<Duration>): Promise<number>
}

/** An element of a sorted set. */
export interface MemberWithScore {
  /** The string that was added. */
  readonly member: string
  /** Any number but NaN. */
  readonly score: number
}

/** Options of `rank` and `range`. */
export interface RankOptions<Time extends Duration = number> extends OperationOptions<Time> {
  /** `true` puts the highest score first. Default `false`. */
  readonly reverse?: boolean | undefined
}

/** Options of `rangeByScore`. */
export interface ScoreRangeOptions<Time extends Duration = number> extends RankOptions<Time> {
  /** The maximum number of members. Default: all. */
  readonly limit?: number | undefined
}

/** Distinct strings in the order of their scores, lowest first. Members with equal scores are in the order of their bytes. An iteration yields a member whose score changes at most once, and keeps the members in memory for that. */
export interface SortedSet extends CollectionOf<MemberWithScore> {
  /** Adds the member, or changes its score. Resolves with true if it is new. */
  add(member: string, score: number, options?: OperationOptions<Duration>): Promise<boolean>
  /** Like `add`, for pairs of a member and its score, at one moment. Resolves with the number of new members. */
  addMany(members: Iterable<readonly [string, number]>, options?: OperationOptions<Duration>): Promise<number>
  /** Adds `by` (default 1) to the member's score, which begins at 0, and resolves with the sum. */
  incr(member: string, by?: number, options?: OperationOptions<Duration>): Promise<number>
  /** Removes the member. Resolves with true if it was there. */
  del(member: string, options?: OperationOptions<Duration>): Promise<boolean>
  /** Resolves with the member's score, or undefined if it is missing. */
  score(member: string, options?: OperationOptions<Duration>): Promise<number | undefined>
  /** Resolves with the member's position, counted from 0, or undefined if it is missing. */
  rank(member: string, options?: RankOptions<Duration>): Promise<number | undefined>
  /** Resolves with the members from position `start` to `stop`, both included. -1 is the last position. */
  range(start: number, stop: number, options?: RankOptions<Duration>): Promise<MemberWithScore[]>
  /** Resolves with the members whose scores are from `min` to `max`, both included. `min` comes first with `reverse` too. */
  rangeByScore(min: number, max: number, options?: ScoreRangeOptions<Duration>): Promise<MemberWithScore[]>
}

/**
 * Values in the order in which they were added. An iteration goes by index, so it throws `CONFLICT` if it notices that values have been
 * added or removed before its position. A `range` shows one moment.
 */
export interface List<Value> extends CollectionOf<Value> {
  /** Adds the value at the end, and resolves with the new size. */
  push(value: Value, options?: OperationOptions<Duration>): Promise<number>
  /** Like `push`, for several values at one moment. */
  pushMany(values: Iterable<Value>, options?: OperationOptions<Duration>): Promise<number>
  /** Adds the value at the beginning, and resolves with the new size. */
  unshift(value: Value, options?: OperationOptions<Duration>): Promise<number>
  /**
   * Removes the first value and resolves with it, or with undefined if the list is empty. With `json` or `text`, an unreadable value stays
   * in the list. With another codec it is removed, and the error's `cause` has its bytes.
   */
  shift(options?: OperationOptions<Duration>): Promise<Value | undefined>
  /** Like `shift`, for the last value. */
  pop(options?: OperationOptions<Duration>): Promise<Value | undefined>
  /** Removes all values that are encoded as this one is, and resolves with their number. In JSON, the order of an object's fields counts. */
  del(value: Value, options?: OperationOptions<Duration>): Promise<number>
  /** Resolves with the values from index `start` to `stop`, both included. -1 is the last index. */
  range(start: number, stop: number, options?: OperationOptions<Duration>): Promise<Value[]>
  /** Keeps only the values that `range` would return. */
  trim(start: number, stop: number, options?: OperationOptions<Duration>): Promise<void>
}

/** Values by their fields, in no particular order. */
export interface Hash<Value> extends CollectionOf<[field: string, value: Value]> {
  /** Resolves with the field's value, or undefined if it is missing. */
  get(field: string, options?: OperationOptions<Duration>): Promise<Value | undefined>
  /** Resolves with those of the fields that exist, as they are at one moment. */
  getMany(fields: Iterable<string>, options?: OperationOptions<Duration>): Promise<Map<string, Value>>
  /** Resolves with all fields, as they are at one moment. */
  getAll(options?: OperationOptions<Duration>): Promise<Map<string, Value>>
  /** Resolves with true if the field exists. */
  has(field: string, options?: OperationOptions<Duration>): Promise<boolean>
  /** Writes the field. Resolves with true if it is new. */
  set(field: string, value: Value, options?: OperationOptions<Duration>): Promise<boolean>
  /** Like `set`, for pairs of a field and its value, at one moment. Resolves with the number of new fields. */
  setMany(entries: Iterable<readonly [string, Value]>, options?: OperationOptions<Duration>): Promise<number>
  /**
   * Adds `by` (default 1) to an integer, which begins at 0, and resolves with the sum. Needs the codec `json` or `text`. A sum beyond the
   * safe integers is stored, and the call rejects with `OVERFLOW`, `unknown`.
   */
  incr(field: string, by?: number, options?: OperationOptions<Duration>): Promise<number>
  /** Removes the field. Resolves with true if it was there. */
  del(field: string, options?: OperationOptions<Duration>): Promise<boolean>
}

/** Distinct strings, in no particular order. */
export interface StringSet extends CollectionOf<string> {
  /** Adds the member. Resolves with true if it is new. */
  add(member: string, options?: OperationOptions<Duration>): Promise<boolean>
  /** Like `add`, for several members at one moment. Resolves with the number of new members. */
  addMany(members: Iterable<string>, options?: OperationOptions<Duration>): Promise<number>
  /** Removes the member. Resolves with true if it was there. */
  del(member: string, options?: OperationOptions<Duration>): Promise<boolean>
  /** Resolves with true if the set has the member. */
  has(member: string, options?: OperationOptions<Duration>): Promise<boolean>
  /** Resolves with all members, as they are at one moment. */
  getAll(options?: OperationOptions<Duration>): Promise<Set<string>>
}

type ChangeName =
  | 'add'
  | 'addMany'
  | 'clear'
  | 'del'
  | 'incr'
  | 'push'
  | 'pushMany'
  | 'set'
  | 'setMany'
  | 'trim'
  | 'unshift'

/**
 * A collection as a transaction's function uses it. Its reads are those of the collection. Its changes return nothing, because they are
 * made at the commit. A list has no `shift` and `pop`: read with `range`, and then `trim`. Only `transaction` itself takes a `timeout`, a `signal` and an `observer`.
 */
export type InTransaction<Type> = {
  readonly [Name in Exclude<keyof Type, 'pop' | 'shift'>]: Name extends ChangeName
    ? Type[Name] extends (...args: infer Args) => unknown
      ? (...args: Args) => void
      : never
    : Type[Name]
}
