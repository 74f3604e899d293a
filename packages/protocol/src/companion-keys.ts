// Keys that Quorate's features store on behalf of another key, the main key. Tokens and the filters of backups treat such a key as its main
// key (docs/operations/security.md, "Keys that a prefix covers"). Released clients and adapters rely on these names.
import { decodeUtf8, utf8 } from './bytes/text.ts'
import { startsWith } from './scan-codec.ts'

/** `getOrSet` puts this before a key for the lease of a load in the background. */
export const FILL_LEASE_PREFIX: Uint8Array = utf8('\0fill:')
/** The store for express-session puts this before the key of a session to mark that the session has ended. */
export const ENDED_SESSION_PREFIX: Uint8Array = utf8('ended/')
/** The Redis port puts these before the keys of the databases 1 to 15. */
export const DATABASE_PREFIXES: readonly Uint8Array[] = Array.from({ length: 15 }, (_, at) =>
  utf8(`\0db${at + 1}\0`),
)

const COMPANION_PREFIXES = [...DATABASE_PREFIXES, FILL_LEASE_PREFIX, ENDED_SESSION_PREFIX]
const SLASH = 0x2f
const KEYV_MARK = /\/(?:generation\/|apart\/(\d{1,4})\/)/

/** A key of the Keyv adapter that lies outside `PREFIX:` (docs/guide/adapters.md, "Stored format"). */
export interface KeyvCompanion {
  readonly type: 'generation' | 'apart'
  /** The adapter's option `prefix`. */
  readonly prefix: string
  readonly namespace: string
  /** The key that the program gave to Keyv; empty for a generation. */
  readonly name: string
}

export function keyvCompanionOf(key: Uint8Array): KeyvCompanion | null {
  // Keys of Redis databases and leases begin with a zero, and may contain anything behind it.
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
 * Returns the main key of a companion key; null for any other key. Keyv's companions belong to a whole namespace, because deleting the
 * generation clears all of it. Their main key is the prefix of the namespace's entries.
 */
export function mainKeyOf(key: Uint8Array): Uint8Array | null {
  const head = COMPANION_PREFIXES.find((one) => startsWith(key, one))
  if (head !== undefined) return key.subarray(head.length)
  const keyv = keyvCompanionOf(key)
  if (keyv === null) return null
  return utf8(keyv.namespace === '' ? `${keyv.prefix}:` : `${keyv.prefix}:${keyv.namespace}:`)
}

/** Returns a prefix of the main keys of all keys that begin with `prefix`; null if some of these may be no companions. */
export function mainPrefixOf(prefix: Uint8Array): Uint8Array | null {
  const keyv = COMPANION_PREFIXES.some((one) => startsWith(prefix, one)) ? null : keyvCompanionOf(prefix)
  // The namespace may go on: the prefix `keyv/generation/user` also finds the generation of `users`.
  return keyv?.type === 'generation' ? utf8(`${keyv.prefix}:${keyv.namespace}`) : mainKeyOf(prefix)
}
