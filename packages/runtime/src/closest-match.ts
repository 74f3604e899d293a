// Suggests the intended word for a typo.

/** Returns the word with the smallest edit distance to `typed`, or null if no word is close enough. */
export function closestMatch(typed: string, words: readonly string[]): string | null {
  const measured = words
    .map((word) => ({ word, changes: distance(typed.toLowerCase(), word.toLowerCase()) }))
    .toSorted((one, other) => one.changes - other.changes)
  const [best] = measured
  return best === undefined || best.changes > Math.max(2, typed.length / 3) ? null : best.word
}

/** Returns the edit distance: the number of insertions, deletions and substitutions (Levenshtein 1966). */
function distance(from: string, to: string): number {
  let row = Array.from({ length: to.length + 1 }, (_, column) => column)
  for (const [line, letter] of Array.from(from).entries()) {
    const next = [line + 1]
    for (const [column, other] of Array.from(to).entries()) {
      const replaced = (row[column] ?? 0) + (letter === other ? 0 : 1)
      next.push(Math.min(replaced, (row[column + 1] ?? 0) + 1, (next[column] ?? 0) + 1))
    }
    row = next
  }
  return row[to.length] ?? 0
}
