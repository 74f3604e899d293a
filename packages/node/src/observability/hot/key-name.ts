// Groups keys by the prefixes of their names.
import { splitKey } from '@quorate/protocol'

/**
 * Returns the prefixes of a name up to its first and second `:` or `/`, the separators by which keys are usually grouped. If `below` is
 * given, the name's own prefix comes first, and only separators after it count. Returns null if the name lacks that prefix.
 */
export function prefixesOf(name: string, below: string): string[] | null {
  const from = endOf(below, name)
  if (from === -1) return null
  const prefixes = from === 0 ? [] : [name.slice(0, from)]
  const first = separatorIn(name, from)
  if (first === -1) return prefixes
  prefixes.push(name.slice(0, first + 1))
  const second = separatorIn(name, first + 1)
  if (second !== -1) prefixes.push(name.slice(0, second + 1))
  return prefixes
}

/** Returns where the prefix ends in the name, or -1. Operators type the names that Redis clients use, which follow a database's prefix. */
function endOf(prefix: string, name: string): number {
  if (name.startsWith(prefix)) return prefix.length
  // Only the keys of databases and internal keys begin with a zero byte, so other keys need no copy.
  if (!name.startsWith('\0')) return -1
  const { length } = splitKey(Buffer.from(name, 'latin1')).head
  return name.startsWith(prefix, length) ? length + prefix.length : -1
}

function separatorIn(name: string, from: number): number {
  for (let at = from; at < name.length; at += 1) if (name[at] === ':' || name[at] === '/') return at
  return -1
}
