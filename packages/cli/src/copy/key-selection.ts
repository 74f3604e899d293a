// The keys that `--prefix` and `--except` select.

/** Both lists hold prefixes of keys. No `prefixes` means all keys. */
export interface PrefixSelection {
  readonly prefixes: readonly string[]
  readonly excepted: readonly string[]
}

export const ALL_KEYS: PrefixSelection = { prefixes: [], excepted: [] }

export const isSelected = ({ prefixes, excepted }: PrefixSelection, key: string): boolean =>
  (prefixes.length === 0 || prefixes.some((one) => key.startsWith(one))) &&
  !excepted.some((one) => key.startsWith(one))

/** Returns prefixes that cover the selection, and of which none begins with another. The empty one stands for all keys. */
export function disjointPrefixes({ prefixes }: PrefixSelection): string[] {
  const distinct = [...new Set(prefixes.length === 0 ? [''] : prefixes)]
  return distinct.filter((one) => !distinct.some((other) => other !== one && one.startsWith(other)))
}
