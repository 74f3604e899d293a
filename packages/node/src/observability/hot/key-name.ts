// Groups keys by the prefixes of their names.

/** Returns the prefixes of a name up to its first and second `:` or `/`, the separators by which keys are usually grouped. */
export function prefixesOf(name: string): string[] {
  const first = separatorIn(name, 0)
  if (first === -1) return []
  const second = separatorIn(name, first + 1)
  return second === -1 ? [name.slice(0, first + 1)] : [name.slice(0, first + 1), name.slice(0, second + 1)]
}

function separatorIn(name: string, from: number): number {
  for (let at = from; at < name.length; at += 1) if (name[at] === ':' || name[at] === '/') return at
  return -1
}
