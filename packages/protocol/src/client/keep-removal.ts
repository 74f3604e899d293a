// Lets an adapter hand its failed removal to the client. Keyv's consists of reads and a conditional `del`, none of which the client repeats.

/** What a repeat removes: a `loaded` entry or a fill lease, only the entry with this version, or `any` entry. */
export type RemovalTarget = 'loaded' | 'any' | number

type RemovalKeeper = (key: string | Uint8Array, error: unknown, target: RemovalTarget) => unknown

/** A named method would show among those of a keyspace or database. */
const REMOVAL_KEEPER = Symbol.for('quorate.removalKeeper')

/** Makes `keepRemoval` call `keep` for this cache or keyspace. */
export function setRemovalKeeper(keyspace: object, keep: RemovalKeeper): void {
  // A proxy may bind a method only if the property is configurable.
  Object.defineProperty(keyspace, REMOVAL_KEEPER, { value: keep, configurable: true })
}

/**
 * Treats `error` as the failure of an unconditional `del` of the key, and returns the error to reject with. It does nothing for a keyspace
 * that is not a client's.
 */
export function keepRemoval(
  keyspace: object,
  key: string | Uint8Array,
  error: unknown,
  target: RemovalTarget = 'loaded',
): unknown {
  return (
    (keyspace as { readonly [REMOVAL_KEEPER]?: RemovalKeeper })[REMOVAL_KEEPER]?.(key, error, target) ?? error
  )
}
