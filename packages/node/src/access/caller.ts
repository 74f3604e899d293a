// Checks a caller's permissions. Every server port uses these checks before admitting a request, and no other code makes that decision.
import {
  collectionIdOf,
  CommandCursor,
  compareBytes,
  decodeSection,
  isCollectionKey,
  isCommandSection,
  isOwnerKey,
  isUnderPrefixes,
  mainKeyOf,
  mainPrefixOf,
  type Right,
  type TransactionChange,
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
  for (const key of keys) if (isCollectionKey(key)) return false
  return prefixes === null || keys.every((key) => isWithin(key, prefixes))
}

/** Returns true if the caller may read every key that begins with `prefix`, as a scan or a watch does. */
export function mayReadPrefix({ rights, prefixes }: Caller, prefix: Uint8Array): boolean {
  if (!rights.has('read')) return false
  return (
    prefixes === null || isUnderPrefixes(prefix, prefixes) || isUnderPrefixes(mainPrefixOf(prefix), prefixes)
  )
}

export function mayWrite({ rights, prefixes }: Caller, key: Uint8Array): boolean {
  return rights.has('write') && !isCollectionKey(key) && (prefixes === null || isWithin(key, prefixes))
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

/**
 * Returns false if the section changes a collection's pages or owner record and is not part of a restore (rule 38). A restore's
 * transactions are conditional on the owner record, and its token has the admin right for all keys. A cluster without tokens does not
 * require that right, because there it depends on which address the client dials.
 */
export function mayChangePages({ name, rights, prefixes }: Caller, bytes: Uint8Array): boolean {
  const { section } = decodeSection(bytes)
  if (section.kind !== 'commands') return true
  const mayRestore = prefixes === null && (name === null || rights.has('admin'))
  return section.commands.every((command) => {
    if (command.op !== 'transact') return !isCollectionKey(command.key)
    const changes = command.changes.filter(({ key }) => isCollectionKey(key))
    return changes.length === 0 || (mayRestore && dependsOnOwner(changes))
  })
}

/** The changes are sorted by key, so an owner record comes before its pages. */
function dependsOnOwner([owner, ...pages]: readonly TransactionChange[]): boolean {
  if (owner === undefined || !isOwnerKey(owner.key) || owner.condition.type === 'always') return false
  return pages.every(({ key }) => compareBytes(collectionIdOf(key), collectionIdOf(owner.key)) === 0)
}

/** Permission for a key also covers the auxiliary keys that features store on its behalf. */
const isWithin = (key: Uint8Array, prefixes: readonly Uint8Array[]): boolean =>
  isUnderPrefixes(key, prefixes) || isUnderPrefixes(mainKeyOf(key), prefixes)
