// Records every change that the shards apply, by applying their logs to replicas of the checker's own. A judge thereby sees the writes
// that nobody has acknowledged, and those that the next write has replaced before any read.
import { decodeValue, META_GROUP } from '@quorate/protocol'
import type { AppliedEntry, EntryChange } from '@quorate/state-machine'
import { ReferenceShard } from './reference-shard.ts'

/** A workload names a value by a mark near its beginning, behind the headers of the codec and of tags. */
const TEXT_BYTES_MAX = 256

export interface AppliedChange extends Pick<EntryChange, 'kind'> {
  /** For a change of a transaction, the version of the transaction's last change, which its answer reports. */
  readonly version: number
  /** An integer, or the first bytes of any other value as Latin-1. Null if the entry is gone. */
  readonly value: string | number | null
  /** The time to live from this change on, in ms, or 0 for none. */
  readonly ttl: number
  /** When the first replica applied the change. */
  readonly atMs: number
}

export class AppliedChanges {
  readonly #nowMs: () => number
  readonly #shards = new Map<number, ReferenceShard>()
  /** The changes of each key. Their versions ascend, because a slot's new shard serves it only after the old shard has frozen it. */
  readonly #changes = new Map<string, AppliedChange[]>()

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  of(key: string): readonly AppliedChange[] {
    return this.#changes.get(key) ?? []
  }

  /** Call it whenever any replica applies an entry. */
  applying(group: number, entry: AppliedEntry): void {
    if (group === META_GROUP) return
    const shard = this.#shards.get(group) ?? new ReferenceShard(group)
    this.#shards.set(group, shard)
    if (entry.index <= shard.lastIndex) return
    shard.append(entry)
    shard.catchUp((changes) => this.#record(changes, shard.state.clock))
  }

  #record(changes: readonly EntryChange[], clock: number): void {
    for (const [at, { kind, key, value, deadline }] of changes.entries()) {
      let last = at
      while (changes[last + 1]?.joinsPrevious === true) last += 1
      const name = Buffer.from(key).toString()
      const known = this.#changes.get(name) ?? []
      this.#changes.set(name, known)
      known.push({
        kind,
        version: changes[last]?.version ?? 0,
        value: value === null ? null : shortened(value),
        ttl: deadline === 0 ? 0 : deadline - clock,
        atMs: this.#nowMs(),
      })
    }
  }
}

function shortened(encoded: Uint8Array): string | number {
  const value = decodeValue(encoded)
  if (value.type === 'integer') return value.integer
  return Buffer.from(value.bytes.subarray(0, TEXT_BYTES_MAX)).toString('latin1')
}
