// Judges the calls of `getOrSet` with the default `whenAway`: their deadlines, the number of their loaders, and their results.
import { checkLoadCount } from './load-counts.ts'
import { checkAwayAfter, checkDeadline } from './load-deadlines.ts'
import type { LoadHistory } from './load-history.ts'
import { checkResult } from './load-results.ts'
import { type Violation, violationsOf } from './violation.ts'

const violation = violationsOf('loads')

/** Returns the first violation of each check for each key, because one bug usually breaks many calls of a key. */
export function checkLoads(history: LoadHistory): Violation[] {
  return history.keys.flatMap((key) =>
    [
      key.calls.map((call) => checkDeadline(history, key, call)),
      key.calls.map((call) => checkAwayAfter(history, key, call)),
      key.calls.map((call) => checkResult(history, key, call)),
      key.loads.map((load) => checkLoadCount(history, key, load)),
    ].flatMap((verdicts) => {
      const [first, ...others] = verdicts.filter((message) => message !== null)
      if (first === undefined) return []
      return [violation(others.length === 0 ? first : `${first} (and ${others.length} more)`)]
    }),
  )
}
