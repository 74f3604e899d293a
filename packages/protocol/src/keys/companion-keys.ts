// Companion keys are extra keys that Quorate's features store on behalf of another key, the main key. Token rights and backup filters treat
// a companion key like its main key (docs/operations/security.md, "Keys that a prefix covers"). The key formats below must not change,
// because released clients and adapters use them.
//
// The names are therefore reserved: an application's own key of such a form is open to the token of the main key.
import { decodeUtf8, utf8 } from '../bytes/text.ts'
import { pinnedDatabaseOf, pinnedDatabases } from './pinned-database.ts'
import { startsWith } from '../bytes/starts-with.ts'

/** `getOrSet` stores the fill lease for a background load at `FILL_LEASE_PREFIX + key`. */
export const FILL_LEASE_PREFIX: Uint8Array = utf8('\0fill:')
/** The express-session store marks a session as ended by writing the session's key with this prefix added. */
export const ENDED_SESSION_PREFIX: Uint8Array = utf8('ended/')
/** The key prefixes that the Redis port uses for databases 1 to 31. */
export const DATABASE_PREFIXES: readonly Uint8Array[] = [
  ...Array.from({ length: 15 }, (_, at) => utf8(`\0db${at + 1}\0`)),
  ...pinnedDatabases.map(({ prefix }) => prefix),
]

const COMPANION_PREFIXES = [...DATABASE_PREFIXES, FILL_LEASE_PREFIX, ENDED_SESSION_PREFIX]
const SLASH = 0x2f
const KEYV_MARK = /\/(?:generation\/|apart\/(\d{1,4})\/)/

/** A key that the Keyv adapter stores outside its usual `PREFIX:` key range (docs/internals/adapters.md, "Stored format"). */
export interface KeyvCompanion {
  readonly type: 'generation' | 'apart'
  /** The adapter's `prefix` option. */
  readonly prefix: string
  readonly namespace: string
  /** The key that the application passed to Keyv; empty if `type` is `generation`. */
  readonly name: string
}

export function keyvCompanionOf(key: Uint8Array): KeyvCompanion | null {
  // Skip keys that start with a zero byte. They belong to Redis databases or fill leases, and the rest of such a key is arbitrary.
  const text = key[0] !== 0 && key.includes(SLASH) ? decodeUtf8(key) : null
  const mark = text === null ? null : KEYV_MARK.exec(text)
  if (text === null || mark === null) return null
  const prefix = text.slice(0, mark.index)
  const rest = text.slice(mark.index + mark[0].length)
  if (mark[1] === undefined) return { type: 'generation', prefix, namespace: rest, name: '' }
  const length = Number(mark[1])
  if (rest[length] !== '/') return null
  return { type: 'apart', prefix, namespace: rest.slice(0, length), name: rest.slice(length + 1) }
}

/**
 * Returns the user's key that a companion key belongs to (its main key), or null if `key` is not a companion key.
 *
 * For a Keyv companion key, it returns the key prefix of the namespace instead. These keys belong to the whole namespace, because deleting
 * the generation key clears all of its entries.
 */
export function mainKeyOf(key: Uint8Array): Uint8Array | null {
  const head = COMPANION_PREFIXES.find((one) => startsWith(key, one))
  if (head !== undefined) return key.subarray(head.length)
  const keyv = keyvCompanionOf(key)
  if (keyv === null) return null
  return utf8(keyv.namespace === '' ? `${keyv.prefix}:` : `${keyv.prefix}:${keyv.namespace}:`)
}

/** For the fill lease of a key in a pinned database, returns that key's own main key. Returns null for any other key. */
export function leasedNameOf(key: Uint8Array): Uint8Array | null {
  if (!startsWith(key, FILL_LEASE_PREFIX)) return null
  const leased = key.subarray(FILL_LEASE_PREFIX.length)
  return pinnedDatabaseOf(leased) === undefined ? null : mainKeyOf(leased)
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
  const keyv = COMPANION_PREFIXES.some((one) => startsWith(prefix, one)) ? null : keyvCompanionOf(prefix)
  // The prefix may end in the middle of a namespace name: `keyv/generation/user` also matches the generation key of `users`.
  return keyv?.type === 'generation' ? utf8(`${keyv.prefix}:${keyv.namespace}`) : mainKeyOf(prefix)
}
