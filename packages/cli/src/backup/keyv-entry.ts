// Reads and changes what the Keyv adapter stores (docs/guide/adapters.md, "Stored format").
import { resolveCodec } from '@quorate/client'
import type { KeyvCompanion } from '@quorate/protocol'

export const DEFAULT_KEYV_PREFIX = 'keyv'

export type KeyvNamespace = Pick<KeyvCompanion, 'prefix' | 'namespace'>

export const generationKeyOf = ({ prefix, namespace }: KeyvNamespace): string =>
  `${prefix}/generation/${namespace}`

export const entriesPrefixOf = ({ prefix, namespace }: KeyvNamespace): string =>
  namespace === '' ? `${prefix}:` : `${prefix}:${namespace}:`

export const apartPrefixOf = ({ prefix, namespace }: KeyvNamespace): string =>
  `${prefix}/apart/${namespace.length}/${namespace}/`

/** A value of the form `[generation, data]` or `[generation, data, length]`. Only its key can show that it is Keyv's. */
export interface KeyvValue {
  readonly generation: number
  /** The length of the namespace in the key. Entries that are stored apart have none, and neither have those of version 0.1.0. */
  readonly length: number | undefined
  /** Whether the data is a text of Keyv's default serializer. */
  readonly isSerialized: boolean
}

const codecs = { msgpack: resolveCodec('msgpack'), json: resolveCodec('json') }
const JSON_ARRAY = 0x5b
/** The first bytes of MessagePack's arrays of two and three items. */
const MSGPACK_ARRAYS = new Set([0x92, 0x93])

/** Returns null if the value has another form, or a codec other than `msgpack` or `json`. */
export function parseKeyvValue(stored: unknown): KeyvValue | null {
  if (!(stored instanceof Uint8Array)) return null
  const [first = 0] = stored
  if (first !== JSON_ARRAY && !MSGPACK_ARRAYS.has(first)) return null
  let items: unknown[]
  try {
    items = codecs[first === JSON_ARRAY ? 'json' : 'msgpack'].decode(stored) as unknown[]
  } catch {
    return null
  }
  const [generation, data, length] = items
  if (items.length < 2 || items.length > 3 || !isNatural(generation)) return null
  if (length !== undefined && !isNatural(length)) return null
  // Other programs may write the same numbers in another way, and `withGeneration` counts their bytes.
  const head = headOf(stored, generation)
  if (Buffer.compare(stored.subarray(0, head.length), head) !== 0) return null
  return { generation, length, isSerialized: typeof data === 'string' && data.startsWith('{"value":') }
}

/** Returns the stored value with another generation. All other bytes stay as they are. */
export const withGeneration = (stored: Uint8Array, { generation }: KeyvValue, next: number): Uint8Array =>
  Buffer.concat([headOf(stored, next), stored.subarray(headOf(stored, generation).length)])

/** Returns the bytes before the data in a value of the same form as `stored`. */
function headOf(stored: Uint8Array, generation: number): Uint8Array {
  if (stored[0] === JSON_ARRAY) return Buffer.from(`[${generation},`)
  return Buffer.concat([stored.subarray(0, 1), codecs.msgpack.encode([generation]).subarray(1)])
}

const isNatural = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0
