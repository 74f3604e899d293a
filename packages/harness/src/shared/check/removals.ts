// Checks the removals of one row's entry: what its readers may still get, and what the repeat of a failed `del` may remove.
//
// A loaded value is the row's revision. A writer raises the revision and then removes the entry. Once that call has resolved, no client may
// read an older revision. Once it has rejected, its own client may not, and nobody may after the outage.
import type { AppliedChange } from './applied-changes.ts'
import { type Violation, violationsOf } from './violation.ts'

const violation = violationsOf('removals')

/** Every entry that no loader has written has this text, or is a counter of at least `COUNTED`. */
export const UNLOADED_TEXT = '<not loaded>'
export const COUNTED = 1_000_000

/** The first attempt of a `del`, which alone may remove any entry. */
export interface FirstAttempt {
  readonly callMs: number
  /** `unknown` while the attempt runs, because its client may crash. */
  outcome: 'ok' | 'not-done' | 'unknown'
  /** The version of its change, if its answer shows one. */
  version: number | null
}

export class RemovalChecker {
  readonly key: string
  readonly attempts: FirstAttempt[] = []
  revision = 1
  /** The highest revision whose removal has resolved. */
  #resolved = 0
  /** For each client, the highest revision whose removal has rejected. */
  readonly #rejected = new Map<string, number>()

  constructor(key: string) {
    this.key = key
  }

  /** Changes the row. Call the returned function when the removal has resolved, or with its client when it has rejected. */
  change(): (keeper?: string) => void {
    const revision = (this.revision += 1)
    return (keeper) => {
      if (keeper === undefined) this.#resolved = Math.max(this.#resolved, revision)
      else this.#rejected.set(keeper, Math.max(this.#rejected.get(keeper) ?? 0, revision))
    }
  }

  /** Whether this client has a rejected removal that no resolved one has overtaken. */
  isKeptBy(client: string): boolean {
    return (this.#rejected.get(client) ?? 0) > this.#resolved
  }

  /** Call this before a read begins, with the clients whose rejected removals it must obey, and the returned function with its value. */
  beginRead(reader: string, keepers: readonly string[]): (value: unknown) => Violation[] {
    const required = Math.max(this.#resolved, ...keepers.map((keeper) => this.#rejected.get(keeper) ?? 0))
    const ended = required > this.#resolved ? 'rejected' : 'resolved'
    return (value) =>
      typeof value === 'number' && value < required
        ? [
            violation(
              `${reader} read revision ${value} of ${this.key}, after the removal for revision ${required} had ${ended}`,
            ),
          ]
        : []
  }

  /** Finds a deletion of a counter, a session, a claim or a plain value that no first attempt explains. */
  checkDeletions(changes: readonly AppliedChange[]): Violation[] {
    const unknown = this.attempts.filter(({ outcome }) => outcome === 'unknown')
    for (const [at, { kind, version, atMs }] of changes.entries()) {
      const removed = changes[at - 1]?.value
      if (kind !== 'deleted' || !isUnloaded(removed) || this.attempts.some((one) => one.version === version))
        continue
      // Each attempt applies at most once, and the attempts are in the order of their calls.
      if ((unknown.shift()?.callMs ?? Infinity) > atMs)
        return [
          violation(
            `the entry ${JSON.stringify(removed)} of ${this.key}, which no loader wrote, was deleted at version ${version} without a call`,
          ),
        ]
    }
    return []
  }
}

const isUnloaded = (value: unknown): boolean =>
  typeof value === 'number' ? value >= COUNTED : String(value).includes(UNLOADED_TEXT)
