// Estimates the heap size of decoded data, based on V8's 64-bit layout. The encoded size is a poor guide: an empty object is one byte of
// MessagePack, but 64 bytes as an array element on the heap.
import { isMapOrSet, membersOf } from './collections.ts'
import { isPlainDate } from './realm.ts'

const SLOT_BYTES = 8
const ARRAY_BYTES = 48
/** The base size of an object, which includes four inline property slots. */
const OBJECT_BYTES = 56
const INLINE_PROPERTIES = 4
/** An object with more properties than this becomes a hash table, which uses three slots per property and may be half empty. */
const FAST_PROPERTIES_MAX = 16
const HASHED_PROPERTY_BYTES = 64
/** The cost of a property name that no other object has: a new hidden class and a string table entry. */
const NEW_NAME_BYTES = 160
/** The header size of a sliced string, which is the kind that the decoder produces. */
const STRING_BYTES = 32
const BOXED_NUMBER_BYTES = 16
const BIGINT_BYTES = 24
/** A date has slots for its calendar fields, and its time is a boxed number. */
const DATE_BYTES = 112
/** An empty `Map` or `Set` with its smallest hash table. */
const COLLECTION_BYTES = 184
/** A member takes its slot, a link and half a bucket, in a table that may be half empty. */
const MEMBER_BYTES = 40
/** An object keeps integer keys in an array, until one of them is this far beyond the array's end. */
const INDEX_GAP_MAX = 1_024
const KNOWN_NAMES_MAX = 1_024
const KNOWN_NAME_LENGTH_MAX = 64

const WIDE_CHARACTER = /[\u0100-\uffff]/
const ARRAY_INDEX = /^(?:0|[1-9]\d{0,9})$/

export class HeapSizeEstimator {
  /** Recently seen property names. Objects share names and hidden classes, so only the first object with a name is charged for it. */
  readonly #knownNames = new Set<string>()

  /** Returns the estimated size in bytes of a primitive, or of a tree of arrays, plain objects, dates, maps and sets. */
  of(value: unknown): number {
    if (typeof value === 'string') return stringBytes(value)
    if (typeof value === 'number') return (value | 0) === value ? 0 : BOXED_NUMBER_BYTES
    if (typeof value === 'bigint') return BIGINT_BYTES
    if (typeof value !== 'object' || value === null) return 0
    if (isPlainDate(value)) return DATE_BYTES
    if (isMapOrSet(value))
      return membersOf(value).reduce<number>(
        (sum, member) => sum + MEMBER_BYTES + this.of(member),
        COLLECTION_BYTES,
      )
    if (!Array.isArray(value)) return this.#ofObject(value as Record<string, unknown>)
    let bytes = ARRAY_BYTES + SLOT_BYTES * value.length
    for (const item of value) bytes += this.of(item)
    return bytes
  }

  #ofObject(object: Record<string, unknown>): number {
    const indexes: number[] = []
    let names = 0
    let bytes = OBJECT_BYTES
    for (const key of Object.keys(object)) {
      bytes += this.of(object[key])
      // Integer keys come first, in ascending order.
      if (names === 0 && ARRAY_INDEX.test(key)) indexes.push(Number(key))
      else {
        names += 1
        bytes += this.#ofName(key)
      }
    }
    return bytes + propertyBytes(names) + indexBytes(indexes)
  }

  #ofName(name: string): number {
    const known = this.#knownNames
    if (known.has(name)) return 0
    if (known.size === KNOWN_NAMES_MAX) known.clear()
    if (name.length <= KNOWN_NAME_LENGTH_MAX) known.add(name)
    return NEW_NAME_BYTES + stringBytes(name)
  }
}

const stringBytes = (text: string): number => STRING_BYTES + (WIDE_CHARACTER.test(text) ? 2 : 1) * text.length

function propertyBytes(count: number): number {
  if (count <= INLINE_PROPERTIES) return 0
  return (count > FAST_PROPERTIES_MAX ? HASHED_PROPERTY_BYTES : SLOT_BYTES) * count
}

/** Models how V8 grows the backing array for integer keys. For example, `{ 1000: true }` takes 12 kB. */
function indexBytes(indexes: readonly number[]): number {
  let capacity = 0
  for (const index of indexes) {
    if (index - capacity >= INDEX_GAP_MAX) return 2 * ARRAY_BYTES + HASHED_PROPERTY_BYTES * indexes.length
    if (index >= capacity) capacity = Math.ceil(1.5 * index) + 17
  }
  return SLOT_BYTES * capacity
}
