// Lets an adapter keep a place in the order of a key's calls, for a write that has to read first. Later calls on the key wait for it.

/**
 * The place for a `set` ends with the first write that starts in it. The others take any number of reads and writes, and a `delete` does not
 * wait for other deletes.
 */
export type ReservedFor = 'set' | 'delete' | 'steps'

export interface KeyReservation {
  /** Runs `start`. The calls on the key that it starts synchronously take the reserved place. */
  within<T>(start: () => T): T
  /** Must be called in any case, and may be called again. */
  release(): void
}

type KeyReserver = (key: string | Uint8Array, kind: ReservedFor) => KeyReservation

/** A named method would show among those of a keyspace or database. */
const KEY_RESERVER = Symbol.for('quorate.keyReserver')

const unreserved: KeyReservation = { within: (start) => start(), release: () => undefined }

/** Makes `reserveKey` call `reserve` for this cache or keyspace. */
export function setKeyReserver(keyspace: object, reserve: KeyReserver): void {
  // A proxy may bind a method only if the property is configurable.
  Object.defineProperty(keyspace, KEY_RESERVER, { value: reserve, configurable: true })
}

/** Reserves nothing in a keyspace that is not a client's. */
export function reserveKey(keyspace: object, key: string | Uint8Array, kind: ReservedFor): KeyReservation {
  return (keyspace as { readonly [KEY_RESERVER]?: KeyReserver })[KEY_RESERVER]?.(key, kind) ?? unreserved
}
