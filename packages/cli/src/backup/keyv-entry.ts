// Parses and rewrites entries stored by the Keyv adapter (docs/internals/adapters.md, "Stored format").
import { resolveCodec } from '@quorate/client'
import { tryDecompress } from '@quorate/inspection'
import { compressValue, decompressValue, type KeyvCompanion, splitKey } from '@quorate/protocol'

const DEFAULT_PREFIX = Buffer.from('keyv')

/** Returns true if the stored prefix is that of an adapter without the `prefix` option, in any store. */
export const isDefaultKeyvPrefix = (prefix: string): boolean =>
  DEFAULT_PREFIX.equals(splitKey(Buffer.from(prefix)).name)

export type KeyvNamespace = Pick<KeyvCompanion, 'prefix' | 'namespace'>

export const generationKeyOf = ({ prefix, namespace }: KeyvNamespace): string =>
  `${prefix}/generation/${namespace}`

export const entriesPrefixOf = ({ prefix, namespace }: KeyvNamespace): string =>
  namespace === '' ? `${prefix}:` : `${prefix}:${namespace}:`

export const apartPrefixOf = ({ prefix, namespace }: KeyvNamespace): string =>
  `${prefix}/apart/${namespace.length}/${namespace}/`

/**
 * A value of the form `[generation, data]` or `[generation, data, length]`. The form alone does not prove that Keyv wrote it; the key must
 * match too.
 */
export interface KeyvValue {
  readonly generation: number
  /**
   * The length of the namespace within the key. Undefined if the key uses the adapter's alternative `/apart/` layout, or if version 0.1.0
   * wrote the entry.
   */
  readonly length: number | undefined
  /** Whether the data is a string produced by Keyv's default serializer. */
  readonly isSerialized: boolean
}

const codecs = { msgpack: resolveCodec('msgpack'), json: resolveCodec('json') }
const JSON_ARRAY = 0x5b
/** The MessagePack type bytes for arrays of two and three items. */
const MSGPACK_ARRAYS = new Set([0x92, 0x93])

/** Returns null if the value does not have the shape of a `KeyvValue`, or uses a codec other than `msgpack` or `json`, compressed or not. */
export function parseKeyvValue(stored: unknown): KeyvValue | null {
  const bytes = stored instanceof Uint8Array ? tryDecompress(stored) : null
  if (bytes === null) return null
  const [first = 0] = bytes
  if (first !== JSON_ARRAY && !MSGPACK_ARRAYS.has(first)) return null
  let items: unknown[]
  try {
    items = codecs[first === JSON_ARRAY ? 'json' : 'msgpack'].decode(bytes) as unknown[]
  } catch {
    return null
  }
  const [generation, data, length] = items
  if (items.length < 2 || items.length > 3 || !isNatural(generation)) return null
  if (length !== undefined && !isNatural(length)) return null
  // Require the adapter's exact encoding, because `withGeneration` relies on its length. Other programs may encode the same number
  // differently.
  const head = headOf(bytes, generation)
  if (Buffer.compare(bytes.subarray(0, head.length), head) !== 0) return null
  return { generation, length, isSerialized: typeof data === 'string' && data.startsWith('{"value":') }
}

/** Returns the stored value with its generation replaced by `next`. All other bytes of the encoded value are unchanged. */
export function withGeneration(stored: Uint8Array, { generation }: KeyvValue, next: number): Uint8Array {
  const bytes = decompressValue(stored)
  const rewritten = Buffer.concat([headOf(bytes, next), bytes.subarray(headOf(bytes, generation).length)])
  return bytes === stored ? rewritten : compressValue(rewritten)
}

/** Encodes the start of a value, up to and including `generation`, in the same format as `stored`. */
function headOf(stored: Uint8Array, generation: number): Uint8Array {
  if (stored[0] === JSON_ARRAY) return Buffer.from(`[${generation},`)
  return Buffer.concat([stored.subarray(0, 1), codecs.msgpack.encode([generation]).subarray(1)])
}

const isNatural = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0
