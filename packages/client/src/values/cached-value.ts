// A value in the near cache. It is decoded once, and then handed to each reader in the cheapest way that keeps readers from seeing each
// other's modifications.
import { ownedCopy, type TaggedValue, type Value, type WindowedValue } from '@quorate/protocol'
import type { Codec } from './codec.ts'
import { isMapOrSet, mapMembers, membersOf } from './collections.ts'
import { DEPTH_MAX } from './plain-data.ts'
import { isArrayPrototype, isObjectPrototype, isPlainDate } from './realm.ts'
import { decodeUserValue } from './value.ts'

/** How the readers of one cache or keyspace get their values. */
export interface DecodePolicy {
  readonly codec: Codec
  /** Whether the codec freezes arrays and plain objects. */
  readonly isFrozen: boolean
  /** Whether a clone equals a freshly decoded value, which only the built-in codecs promise. */
  readonly canClone: boolean
}

/** How a reader receives a value: as the one immutable value of all readers, as a clone, or freshly decoded. */
type Strategy = 'share' | 'clone' | 'decode'

export abstract class CachedValue {
  /** The parsed form of a tagged value; null for any other value. */
  abstract readonly tagged: TaggedValue | null
  /** The parsed form of a value with a stale window; null for any other value. */
  abstract readonly window: WindowedValue | null
  /** The policy for which `#decoded` and `#strategy` were computed. */
  #policy: DecodePolicy | null = null
  #decoded: unknown
  #strategy: Strategy = 'decode'

  /**
   * Reserves cache memory for the decoded value, replacing any earlier reservation; undefined reserves nothing. Returns false if the value
   * does not fit.
   */
  protected abstract reserve(decoded: unknown): boolean

  /** Returns the value for one reader. `stored` is the same in every call with one policy. */
  valueFor(policy: DecodePolicy, stored: Value): unknown {
    if (this.#policy !== policy) {
      const decoded = decodeCopy(stored, policy.codec)
      this.#policy = policy
      const strategy = strategyFor(decoded, policy)
      this.#strategy = this.reserve(strategy === 'decode' ? undefined : decoded) ? strategy : 'decode'
      this.#decoded = this.#strategy === 'decode' ? undefined : decoded
      if (this.#strategy === 'decode') return decoded
    }
    if (this.#strategy === 'share') return this.#decoded
    return this.#strategy === 'clone'
      ? cloneOf(this.#decoded, policy.isFrozen)
      : decodeCopy(stored, policy.codec)
  }
}

/** Wraps the codec so that it freezes decoded arrays and plain objects. Byte arrays, dates, maps and sets cannot be frozen. */
export const withFrozen = (codec: Codec, isBuiltIn: boolean): Codec => ({
  encode: (value) => codec.encode(value),
  decode: (bytes) => freezeAll(codec.decode(bytes), new Set(), isBuiltIn),
})

/** A value that is nested deeper than `DEPTH_MAX` is decoded for each reader. Of the built-in codecs, only `stringify` writes one. */
function strategyFor(decoded: unknown, { isFrozen, canClone }: DecodePolicy): Strategy {
  if (!isObject(decoded) || (isFrozen && isFreezable(decoded, DEPTH_MAX))) return 'share'
  return canClone && isCloneable(decoded, DEPTH_MAX) ? 'clone' : 'decode'
}

/** Decodes a copy, as a codec may return the bytes that it was given, or views of them. */
function decodeCopy(stored: Value, codec: Codec): unknown {
  return decodeUserValue(
    stored.type === 'bytes' ? { type: 'bytes', bytes: ownedCopy(stored.bytes) } : stored,
    codec,
  )
}

const isObject = (value: unknown): value is object =>
  (typeof value === 'object' && value !== null) || typeof value === 'function'

function isPlain(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value)
  return isArrayPrototype(prototype) || isObjectPrototype(prototype)
}

/** `Object.freeze` does not stop `date.setTime` or `map.set`, so only arrays and plain objects qualify. */
function isFreezable(value: unknown, depth: number): boolean {
  if (!isObject(value)) return true
  return depth >= 0 && isPlain(value) && Object.values(value).every((part) => isFreezable(part, depth - 1))
}

function isCloneable(value: unknown, depth: number): boolean {
  if (!isObject(value)) return true
  if (!isPlain(value) && !isMapOrSet(value)) return isPlainDate(value)
  return depth >= 0 && partsOf(value).every((part) => isCloneable(part, depth - 1))
}

const partsOf = (value: object): unknown[] => (isMapOrSet(value) ? membersOf(value) : Object.values(value))

/** Shallow-copies each level and then replaces the nested objects, which is twice as fast as copying property by property. */
function cloneOf(value: unknown, isFrozen: boolean): unknown {
  if (Array.isArray(value)) {
    const items: unknown[] = value.slice()
    for (let at = 0; at < items.length; at += 1)
      if (isObject(items[at])) items[at] = cloneOf(items[at], isFrozen)
    return isFrozen ? Object.freeze(items) : items
  }
  const fields = value as Record<string, unknown>
  if (fields.constructor !== Object && !isPlain(fields)) return cloneOfInstance(fields, isFrozen)
  const clone = { ...fields }
  for (const name in fields)
    if (isObject(fields[name]) && Object.hasOwn(fields, name)) clone[name] = cloneOf(fields[name], isFrozen)
  return isFrozen ? Object.freeze(clone) : clone
}

function cloneOfInstance(value: object, isFrozen: boolean): object {
  // oxlint-disable-next-line no-restricted-globals -- This reads no clock.
  if (!isMapOrSet(value)) return new Date((value as Date).getTime())
  return mapMembers(value, (member) => (isObject(member) ? cloneOf(member, isFrozen) : member))
}

/** `seen` guards against cycles, which a custom codec may produce. The maps and sets of such a codec are left untouched. */
function freezeAll(value: unknown, seen: Set<object>, isBuiltIn: boolean): unknown {
  if (!isObject(value) || seen.has(value)) return value
  seen.add(value)
  if (isPlain(value)) for (const part of Object.values(Object.freeze(value))) freezeAll(part, seen, isBuiltIn)
  else if (isBuiltIn && isMapOrSet(value))
    for (const member of membersOf(value)) freezeAll(member, seen, isBuiltIn)
  return value
}
