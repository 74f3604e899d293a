// Checks that a restored backup shows one moment of each shard, though clients wrote while it was made.
import type { Operation } from '../workload/history.ts'
import { operationsByKey } from './judge.ts'
import type { Violation } from './violation.ts'

/** One key of the cluster that was backed up. */
export interface RestoredKey {
  readonly key: string
  readonly shard: number
  /** Its value before the first operation of the history. */
  readonly first: string
  /** What the restored cluster has. */
  readonly value: unknown
}

/**
 * A shard is as it was at one moment if the newest write that the copy has of it is older than every write that the copy lacks. Each write
 * of the history must have a value of its own.
 */
export class BackupCheck {
  /** Acknowledged writes, by key. */
  readonly #writes: ReadonlyMap<string, readonly Operation[]>
  /** By shard, the highest version that the copy has, and the lowest that it lacks. */
  readonly #shards = new Map<number, { newest: number; oldestMissing: number }>()
  readonly #problems: string[] = []

  constructor(history: readonly Operation[]) {
    // Two clients may write one key at once: its order is that of versions.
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
