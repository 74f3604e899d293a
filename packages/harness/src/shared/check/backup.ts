// Checks that a restored backup is a point-in-time snapshot of each shard, even though clients were writing during the backup.
import type { Operation } from '../history/history.ts'
import { operationsByKey } from './judge.ts'
import type { Violation } from './violation.ts'

/** One key of the cluster that was backed up. */
export interface RestoredKey {
  readonly key: string
  readonly shard: number
  /** The key's value before the first operation of the history. */
  readonly first: string
  /** The key's value in the restored cluster. */
  readonly value: unknown
}

/**
 * A restored shard is a point-in-time snapshot if the newest write that it contains is older than every write that it lacks. Every write in
 * the history must have a unique value.
 */
export class BackupCheck {
  /** Acknowledged writes, by key. */
  readonly #writes: ReadonlyMap<string, readonly Operation[]>
  /** For each shard, the highest version that the backup contains and the lowest version that it lacks. */
  readonly #shards = new Map<number, { newest: number; oldestMissing: number }>()
  readonly #problems: string[] = []

  constructor(history: readonly Operation[]) {
    // Order the writes by version, because two clients may write the same key concurrently.
    const writes = history.filter(({ f, type }) => f === 'set' && type === 'ok')
    this.#writes = operationsByKey(writes.toSorted((left, right) => versionOf(left) - versionOf(right)))
  }

  get violations(): Violation[] {
    const torn = [...this.#shards]
      .filter(([, { newest, oldestMissing }]) => newest >= oldestMissing)
      .map(
        ([shard, { newest, oldestMissing }]) =>
          `shard ${shard} has version ${newest} but is missing version ${oldestMissing}`,
      )
    return [...this.#problems, ...torn].map((message) => ({ checker: 'backup', message, operations: [] }))
  }

  observe({ key, shard, first, value }: RestoredKey): void {
    const writes = this.#writes.get(key) ?? []
    const index = writes.findIndex(({ argument }) => argument === value)
    if (index < 0 && value !== first) {
      this.#problems.push(`${key} has the unexpected value ${String(value)}`)
      return
    }
    const [restoredWrite, next] = [writes[index], writes[index + 1]]
    const seen = this.#shards.get(shard) ?? { newest: 0, oldestMissing: Infinity }
    if (restoredWrite !== undefined) seen.newest = Math.max(seen.newest, versionOf(restoredWrite))
    if (next !== undefined) seen.oldestMissing = Math.min(seen.oldestMissing, versionOf(next))
    this.#shards.set(shard, seen)
  }
}

const versionOf = ({ seen }: Operation): number => seen?.version ?? 0
