// Checks a caller's permissions. Every server port uses these checks before admitting a request, and no other code makes that decision.
import {
  CommandCursor,
  mainKeyOf,
  mainPrefixOf,
  type Right,
  isCommandSection,
  startsWith,
} from '@quorate/protocol'

export interface Caller {
  /** The token's display name, or null for a client that needs no token. */
  readonly name: string | null
  readonly rights: ReadonlySet<Right>
  /** The key that signs the caller's session grants, or null for a client without a token. */
  readonly signingKey: Uint8Array | null
  /** The key prefixes that the caller may read and write, or null for all keys. */
  readonly prefixes: readonly Uint8Array[] | null
}

const cursor = new CommandCursor()

/** Returns true if the caller may read all of these keys. */
export function mayRead({ rights, prefixes }: Caller, keys: readonly Uint8Array[]): boolean {
  if (!rights.has('read')) return false
  return prefixes === null || keys.every((key) => isWithin(key, prefixes))
}

/** Returns true if the caller may read every key that begins with `prefix`, as a scan or a watch does. */
export function mayReadPrefix({ rights, prefixes }: Caller, prefix: Uint8Array): boolean {
  if (!rights.has('read')) return false
  return prefixes === null || hasPrefix(prefix, prefixes) || hasPrefix(mainPrefixOf(prefix), prefixes)
}

export function mayWrite({ rights, prefixes }: Caller, key: Uint8Array): boolean {
  return rights.has('write') && (prefixes === null || isWithin(key, prefixes))
}

/** Returns true if both callers may read the same keys. */
export function haveSameReadAccess(one: Caller, other: Caller): boolean {
  const text = ({ rights, prefixes }: Caller): string =>
    JSON.stringify([rights.has('read'), prefixes?.map((prefix) => [...prefix])])
  return text(one) === text(other)
}

/**
 * Returns true if the caller may propose this section, which must already be validated. Session commands require only the write right,
 * regardless of key prefixes.
 */
export function mayPropose({ rights, prefixes }: Caller, section: Uint8Array): boolean {
  if (!rights.has('write')) return false
  if (prefixes === null || !isCommandSection(section, 0)) return true
  cursor.attach(section)
  cursor.begin(0)
  let isAllowed = true
  while (isAllowed && cursor.next()) {
    const key = section.subarray(cursor.keyAt, cursor.keyAt + cursor.keyLength)
    isAllowed =
      isWithin(key, prefixes) && (cursor.changes ?? []).every((change) => isWithin(change.key, prefixes))
  }
  cursor.attach()
  return isAllowed
}

/** Permission for a key also covers the auxiliary keys that features store on its behalf. */
const isWithin = (key: Uint8Array, prefixes: readonly Uint8Array[]): boolean =>
  hasPrefix(key, prefixes) || hasPrefix(mainKeyOf(key), prefixes)

const hasPrefix = (key: Uint8Array | null, prefixes: readonly Uint8Array[]): boolean =>
  key !== null && prefixes.some((prefix) => startsWith(key, prefix))
