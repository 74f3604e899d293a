// Estimates the memory of decoded data, as V8 lays it out on a 64-bit machine. The encoded size says little: an empty object is one byte of
// MessagePack, and 64 bytes in its array.

const SLOT_BYTES = 8
const ARRAY_BYTES = 48
/** An object has room for four properties from the start. */
const OBJECT_BYTES = 56
const INLINE_PROPERTIES = 4
/** An object with more properties is a hash table, in which each takes three slots, and up to as many stay free. */
const FAST_PROPERTIES_MAX = 16
const HASHED_PROPERTY_BYTES = 64
/** A property name that no other object has needs a hidden class of its own, and a place in the table of strings. */
const NEW_NAME_BYTES = 160
/** A string that is a slice of the decoder's text has a head of 32 bytes. */
const STRING_BYTES = 32
const BOXED_NUMBER_BYTES = 16
const BIGINT_BYTES = 24
/** An object keeps integer keys in an array, until one of them is this far beyond the array's end. */
const INDEX_GAP_MAX = 1_024
const KNOWN_NAMES_MAX = 1_024
const KNOWN_NAME_LENGTH_MAX = 64

const WIDE_CHARACTER = /[\u0100-\uffff]/
const ARRAY_INDEX = /^(?:0|[1-9]\d{0,9})$/

export class HeapSizeEstimator {
  /** Property names of recent values. Objects share names and hidden classes, so only the first object with a name counts them. */
  readonly #knownNames = new Set<string>()

  /** Returns the bytes of a primitive, or of a tree of arrays and plain objects. */
  of(value: unknown): number {
    if (typeof value === 'string') return stringBytes(value)
    if (typeof value === 'number') return (value | 0) === value ? 0 : BOXED_NUMBER_BYTES
    if (typeof value === 'bigint') return BIGINT_BYTES
    if (typeof value !== 'object' || value === null) return 0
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

/** Follows the growth of the array that holds these keys: `{ 1000: true }` takes 12 kB. */
function indexBytes(indexes: readonly number[]): number {
  let capacity = 0
  for (const index of indexes) {
    if (index - capacity >= INDEX_GAP_MAX) return 2 * ARRAY_BYTES + HASHED_PROPERTY_BYTES * indexes.length
    if (index >= capacity) capacity = Math.ceil(1.5 * index) + 17
  }
  return SLOT_BYTES * capacity
}
