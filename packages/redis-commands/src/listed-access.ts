// Lists the keys of a program's hits, misses and writes for `quorate hot`. The list is linked, so that a retraction can restore it.

export interface ListedAccess {
  readonly key: Uint8Array
  readonly access: 'hit' | 'miss' | 'write'
  /** The number of the command within its run. */
  readonly command: number
  readonly previous: ListedAccess | null
}

/** Returns the list that ends with `next`. A command may change its key in several steps, which count as one write. */
export function withAccess(next: ListedAccess): ListedAccess {
  const { key, access, command, previous } = next
  const isRepeated = previous?.command === command && previous.key === key && previous.access === access
  return access === 'write' && isRepeated ? previous : next
}
