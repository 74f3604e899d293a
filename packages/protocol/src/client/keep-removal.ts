// Lets an adapter hand its failed removal to the client. Keyv's consists of reads and a conditional `del`, none of which the client repeats.

interface RemovalKeeper {
  keepRemoval(key: string, error: unknown): unknown
}

/**
 * Treats `error` as the failure of an unconditional `del` of the key, and returns the error to reject with. It does nothing for a keyspace
 * that is not a client's.
 */
export function keepRemoval(keyspace: object, key: string, error: unknown): unknown {
  return (keyspace as Partial<RemovalKeeper>).keepRemoval?.(key, error) ?? error
}
