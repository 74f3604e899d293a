// A value in the near cache. It is decoded once, and then handed to each reader in the cheapest way that keeps readers from seeing each
// other's modifications.
import { ownedCopy, type Value } from '@quorate/protocol'
import type { Codec } from './codec.ts'
import { isArrayPrototype, isObjectPrototype } from './realm.ts'
import { decodeUserValue } from './value.ts'

/** The built-in codecs never write values that are nested deeper than this. */
const DEPTH_MAX = 100

/** How the readers of one cache or keyspace get their values. */
export interface DecodePolicy {
  readonly codec: Codec
  /**
   * How a reader receives plain data (arrays, plain objects and primitives): as one shared frozen value, as a clone, or freshly decoded.
   */
  readonly data: 'share' | 'clone' | 'decode'
}

export abstract class CachedValue {
  /** The policy for which `#decoded` and `#strategy` were computed. */
  #policy: DecodePolicy | null = null
  #decoded: unknown
  #strategy: DecodePolicy['data'] = 'decode'

  /**
   * Reserves cache memory for the decoded value, replacing any earlier reservation; undefined reserves nothing. Returns false if the value
   * does not fit.
   */
  protected abstract reserve(decoded: unknown): boolean

  /** Returns the value for one reader. `stored` is the same in every call. */
  valueFor(policy: DecodePolicy, stored: Value): unknown {
    if (this.#policy !== policy) {
      const decoded = decodeCopy(stored, policy.codec)
      this.#policy = policy
      const strategy = isObject(decoded) ? (isData(decoded, DEPTH_MAX) ? policy.data : 'decode') : 'share'
      this.#strategy = this.reserve(strategy === 'decode' ? undefined : decoded) ? strategy : 'decode'
      this.#decoded = this.#strategy === 'decode' ? undefined : decoded
      if (this.#strategy === 'decode') return decoded
    }
    if (this.#strategy === 'share') return this.#decoded
    return this.#strategy === 'clone' ? cloneOf(this.#decoded) : decodeCopy(stored, policy.codec)
  }
}

/** Wraps the codec so that it freezes decoded arrays and plain objects. Byte arrays cannot be frozen. */
export const withFrozen = (codec: Codec): Codec => ({
  encode: (value) => codec.encode(value),
  decode: (bytes) => freezeAll(codec.decode(bytes), new Set()),
})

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

function isData(value: unknown, depth: number): boolean {
  if (!isObject(value)) return true
  return depth >= 0 && isPlain(value) && Object.values(value).every((part) => isData(part, depth - 1))
}

/** Shallow-copies each level and then replaces the nested objects, which is twice as fast as copying property by property. */
function cloneOf(value: unknown): unknown {
  if (Array.isArray(value)) {
    const items: unknown[] = value.slice()
    for (let at = 0; at < items.length; at += 1) if (isObject(items[at])) items[at] = cloneOf(items[at])
    return items
  }
  const fields = value as Record<string, unknown>
  const clone = { ...fields }
  for (const name in fields)
    if (isObject(fields[name]) && Object.hasOwn(fields, name)) clone[name] = cloneOf(fields[name])
  return clone
}

/** `seen` guards against cycles, which a custom codec may produce. */
function freezeAll(value: unknown, seen: Set<object>): unknown {
  if (!isObject(value) || !isPlain(value) || seen.has(value)) return value
  seen.add(value)
  for (const part of Object.values(value)) freezeAll(part, seen)
  return Object.freeze(value)
}
