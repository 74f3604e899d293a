// Translates stored keys and database numbers into the names that applications use. `quorate hot` shares this with the page.

/** Mirrors packages/protocol/src/keys/database-of-key.ts, which a browser cannot load. A test compares the two. */
const DATABASE_PREFIX = /^\0db(?:([1-9]|1[0-5])\0|(1[6-9]|2\d|3[01])\0\{\2\})/
/** Matches the keys of a scope's tag state (docs/internals/tags.md, "Stored form"). A `#` begins the hash of a long name. */
const TAG_STATE = /^([^\0]*)\0tags\{[\da-f]{4}\}(?:head$|(tag|hard|family)(?:\/|(?=#)))/
const FILL_LEASE_PREFIX = '\0fill:'
const tagKinds: Readonly<Record<string, string>> = { tag: 'tag', hard: 'tag, hard', family: 'tag family' }

/** The stored database that clients of the plain port select as 0. */
export const FIRST_PINNED = 16

export interface KeyLabel {
  /** The key's Redis database, or its purpose if it is internal. Empty for an ordinary key. */
  readonly kind: string
  readonly name: string
}

/** `key` is a key or a prefix as the nodes report it. */
export function labelOf(key: string): KeyLabel {
  const { database, name } = splitDatabase(key)
  if (database > 0) return { kind: databaseLabel(database), name }
  const [prefix, scope = '', kind = 'tag'] = TAG_STATE.exec(key) ?? []
  if (prefix !== undefined)
    return {
      kind: `${tagKinds[kind]}${scope === '' ? '' : `, scope ${scope}`}`,
      name: key.slice(prefix.length) || '*',
    }
  if (!key.startsWith(FILL_LEASE_PREFIX)) return { kind: '', name }
  return { kind: 'fill lease', name: key.slice(FILL_LEASE_PREFIX.length) || '*' }
}

/** Returns a key or a prefix with its kind in front, as in `[db 0] user:1`. */
export function labelledKey(key: string): string {
  const { kind, name } = labelOf(key)
  return kind === '' ? name : `[${kind}] ${name}`
}

/** Returns the number that clients select for a stored database: from 16 on at the plain port, and below 16 at the cluster port. */
export const selectedNumber = (database: number): number => database % FIRST_PINNED

export function databaseLabel(database: number): string {
  if (database === 0) return 'Quorate clients'
  return `${database < FIRST_PINNED ? 'cluster ' : ''}db ${selectedNumber(database)}`
}

/** Splits a stored key into its stored Redis database and the name that Redis clients use. */
export function splitDatabase(key: string): { readonly database: number; readonly name: string } {
  const isBinary = isBinaryName(key)
  const [prefix = '', evictable, pinned] = DATABASE_PREFIX.exec(isBinary ? latin1Of(key.slice(2)) : key) ?? []
  const name = isBinary ? `0x${key.slice(2 + 2 * prefix.length)}` : key.slice(prefix.length)
  return { database: Number(evictable ?? pinned ?? 0), name }
}

/** Reports write a key that is not UTF-8 in hexadecimal. Such a key has a byte above 127. */
export const isBinaryName = (name: string): boolean =>
  /^0x(?:[0-7][\da-f])*[89a-f][\da-f](?:[\da-f]{2})*$/.test(name)

/** Decodes hexadecimal to one character per byte. */
export const latin1Of = (hex: string): string =>
  hex.replaceAll(/../g, (byte) => String.fromCharCode(Number.parseInt(byte, 16)))
