// What a round trip through a file does to the entries of model.ts: `backup` and `restore`, or `export` and `import`.
import { step } from './execution.ts'
import type { ClientModel } from './model.ts'
import { type Call, KEYS, LOCK, storedKey, type Trip } from './program.ts'
import { type Entry, now, stored, write } from './state.ts'

/** The trip's call belongs to no database, so it reaches the keys of both stores by their stored names. */
const STORED_KEYS = [false, true].flatMap((inDatabase) => KEYS.map((key) => storedKey({ inDatabase }, key)))
/** Keyv stores the entry that was not cleared, and its namespace's generation. */
const KEYV_ENTRIES = 2

/** `reader` is a client in the program's own tag scope, which `--tag-scope` names. The result has the counts of the summary. */
export function tripModel({ method, operand }: Call, reader: ClientModel): unknown {
  const { isToOtherCluster, keyvIn } = operand as Trip
  const isExport = method === 'export'
  const missed = new Set(isExport ? STORED_KEYS.filter((key) => !reader.has(key)) : [])

  /** No file brings back a lock. An export has only what a read finds, but cannot check the tags of another scope. */
  const savedOf = (key: string): Entry | undefined => {
    const entry = stored(key)
    if (!entry || entry.value === LOCK) return undefined
    if (!isExport) return now() < entry.deadline + (entry.windowMs ?? 0) ? entry : undefined
    const isFound = entry.tagging?.scope === undefined ? !missed.has(key) : now() < entry.deadline
    return isFound ? { ...entry, windowMs: 0 } : undefined
  }

  return step([], () => {
    // An import recognizes its own cluster only by an entry of the scope that it was given, because `scope:` is no prefix of a key.
    const taggings = STORED_KEYS.flatMap((key) => savedOf(key)?.tagging ?? [])
    const isRecognized = !isToOtherCluster && (!isExport || taggings.some(({ scope }) => scope === undefined))
    const isForeign = ({ tagging }: Entry): boolean => tagging !== undefined && !isRecognized
    const counts = { written: keyvIn ? KEYV_ENTRIES : 0, tagged: 0 }
    for (const key of STORED_KEYS) {
      const entry = savedOf(key)
      if (entry) counts[isForeign(entry) ? 'tagged' : 'written'] += 1
      write(key, entry && !isForeign(entry) ? entry : undefined)
    }
    return { ...counts, keyv: keyvIn && [undefined, 'new'] }
  })
}
