// Converts keys to Latin-1 strings (one character per byte), so that arbitrary bytes can serve as map keys.

export const nameOf = (key: Uint8Array): string =>
  Buffer.from(key.buffer, key.byteOffset, key.byteLength).toString('latin1')

export const keyOf = (name: string): Uint8Array => Buffer.from(name, 'latin1')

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
