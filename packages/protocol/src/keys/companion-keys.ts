// Companion keys are extra keys that Quorate's features store on behalf of another key, the main key. Token rights and backup filters treat
// a companion key like its main key (docs/operations/security.md, "Keys that a prefix covers"). The key formats below must not change,
// because released clients and adapters use them.
//
// The names are therefore reserved: an application's own key of such a form is open to the token of the main key.
import { decodeUtf8, utf8 } from '../bytes/text.ts'
import { DATABASE_PREFIXES, FILL_LEASE_PREFIX, splitKey } from './database-of-key.ts'
import { startsWith } from '../bytes/starts-with.ts'

/** The express-session store marks a session as ended by writing the session's key with this prefix added. */
export const ENDED_SESSION_PREFIX: Uint8Array = utf8('ended/')

const COMPANION_PREFIXES = [...DATABASE_PREFIXES, FILL_LEASE_PREFIX, ENDED_SESSION_PREFIX]
const SLASH = 0x2f
const KEYV_MARK = /\/(?:generation\/|apart\/(\d{1,4})\/)/

/** A key that the Keyv adapter stores outside its usual `PREFIX:` key range (docs/internals/adapters.md, "Stored format"). */
export interface KeyvCompanion {
  readonly type: 'generation' | 'apart'
  /** The adapter's `prefix` option, after the prefix of its Redis database if it has one. */
  readonly prefix: string
  readonly namespace: string
  /** The key that the application passed to Keyv; empty if `type` is `generation`. */
  readonly name: string
}

export function keyvCompanionOf(key: Uint8Array): KeyvCompanion | null {
  const { head, name } = splitKey(key)
  // A name that starts with a zero byte is internal, such as that of a fill lease, and the rest of it is arbitrary.
  const text = name[0] !== 0 && name.includes(SLASH) ? decodeUtf8(name) : null
  const mark = text === null ? null : KEYV_MARK.exec(text)
  if (text === null || mark === null) return null
  const prefix = Buffer.from(head).toString() + text.slice(0, mark.index)
  const rest = text.slice(mark.index + mark[0].length)
  if (mark[1] === undefined) return { type: 'generation', prefix, namespace: rest, name: '' }
  const length = Number(mark[1])
  if (rest[length] !== '/') return null
  return { type: 'apart', prefix, namespace: rest.slice(0, length), name: rest.slice(length + 1) }
}

/**
 * Returns the stored key that a companion key belongs to (its main key), or null if `key` is not a companion key.
 *
 * For a Keyv companion key, it returns the key prefix of the namespace instead. These keys belong to the whole namespace, because deleting
 * the generation key clears all of its entries.
 */
export function mainKeyOf(key: Uint8Array): Uint8Array | null {
  if (startsWith(key, FILL_LEASE_PREFIX)) return key.subarray(FILL_LEASE_PREFIX.length)
  const { head, name } = splitKey(key)
  if (startsWith(name, ENDED_SESSION_PREFIX))
    return Buffer.concat([head, name.subarray(ENDED_SESSION_PREFIX.length)])
  const keyv = keyvCompanionOf(key)
  if (keyv === null) return null
  return utf8(keyv.namespace === '' ? `${keyv.prefix}:` : `${keyv.prefix}:${keyv.namespace}:`)
}

/** Returns `prefix` and the prefixes of its keys' companion keys. Keyv's companion keys are left out, because no prefix describes them. */
export const withCompanionPrefixes = (prefix: Uint8Array): Uint8Array[] => [
  prefix,
  ...COMPANION_PREFIXES.map((head) => Buffer.concat([head, prefix])),
]

/**
 * For all keys that start with `prefix`, returns a common prefix of their main keys. Returns null if some of the keys might not be
 * companion keys.
 */
export function mainPrefixOf(prefix: Uint8Array): Uint8Array | null {
  const keyv = startsWith(splitKey(prefix).name, ENDED_SESSION_PREFIX) ? null : keyvCompanionOf(prefix)
  // The prefix may end in the middle of a namespace name: `keyv/generation/user` also matches the generation key of `users`.
  return keyv?.type === 'generation' ? utf8(`${keyv.prefix}:${keyv.namespace}`) : mainKeyOf(prefix)
}
