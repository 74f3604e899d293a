// Records every change that the shards apply, by applying their logs to replicas of the checker's own. A judge thereby sees the writes
// that nobody has acknowledged, and those that the next write has replaced before any read.
import assert from 'node:assert/strict'
import { decodeValue, META_GROUP, type ProgramEntry, slotOf } from '@quorate/protocol'
import type { AppliedEntry, EntryChange } from '@quorate/state-machine'
import { ReferenceShard } from './reference-shard.ts'
import { SingleCommands } from './single-commands.ts'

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
  /** The leader's stamp on the log entry, on the same scale as `atMs`. Present only with `list`. */
  readonly stampMs?: number
  /** Present for a `set` of a followed list, unless its log entry goes on to remove the list. */
  readonly list?: ListGrowth
}

export interface ListGrowth {
  readonly size: number
  /** The first bytes of the values beyond the previous size, as Latin-1. */
  readonly added: readonly string[]
}

export class AppliedChanges {
  readonly #nowMs: () => number
  readonly #epochMs: number
  readonly #shards = new Map<number, ReferenceShard>()
  /** The changes of each key. Their versions ascend, because a slot's new shard serves it only after the old shard has frozen it. */
  readonly #changes = new Map<string, AppliedChange[]>()
  readonly #lists = new Map<string, ListReader>()

  /** `epochMs` is the right wall clock time when `nowMs` returns 0. */
  constructor(nowMs: () => number, epochMs: number) {
    this.#nowMs = nowMs
    this.#epochMs = epochMs
  }

  /** Records the values that the list gains. Call it before the key's first write. The key must only be appended to, or removed. */
  followList(key: string): void {
    this.#lists.set(key, new ListReader(key))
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
    shard.catchUp((changes) => this.#record(changes, shard, entry.stamp))
  }

  #record(changes: readonly EntryChange[], shard: ReferenceShard, stamp: number): void {
    const { clock } = shard.state
    const names = changes.map(({ key }) => Buffer.from(key).toString())
    for (const [at, { kind, value, deadline }] of changes.entries()) {
      let last = at
      while (changes[last + 1]?.joinsPrevious === true) last += 1
      const name = names[at] ?? ''
      const known = this.#changes.get(name) ?? []
      this.#changes.set(name, known)
      const reader = this.#lists.get(name)
      if (value === null) reader?.removed()
      const isRemovedLater = (): boolean =>
        changes.some((later, place) => place > at && names[place] === name && later.value === null)
      const list = reader !== undefined && kind === 'set' && !isRemovedLater() ? reader.growthIn(shard) : null
      known.push({
        kind,
        version: changes[last]?.version ?? 0,
        value: value === null ? null : shortened(value),
        ttl: deadline === 0 ? 0 : deadline - clock,
        atMs: this.#nowMs(),
        ...(list !== null && { list, stampMs: stamp - this.#epochMs }),
      })
    }
  }
}

/** A change shows only the head of a list, so this reads its values from the replica, as they are after the whole log entry. */
class ListReader extends SingleCommands {
  readonly #key: string
  #shard: ReferenceShard | null = null
  #size = 0

  constructor(key: string) {
    super({ slot: slotOf(Buffer.from(key)), database: 0 }, [])
    this.#key = key
  }

  override read(key: Uint8Array): ProgramEntry | null {
    return this.#shard?.entryOf(key) ?? null
  }

  removed(): void {
    this.#size = 0
  }

  growthIn(shard: ReferenceShard): ListGrowth {
    this.#shard = shard
    const size = this.run(['llen', this.#key]).reply
    assert(typeof size === 'number', `${this.#key} is no list`)
    const added: string[] = []
    // Several long values would not fit into one reply.
    for (let index = this.#size; index < size; index += 1) {
      const { reply } = this.run(['lindex', this.#key, String(index)])
      assert(Buffer.isBuffer(reply), `${this.#key} has no value at ${index}`)
      added.push(reply.toString('latin1', 0, TEXT_BYTES_MAX))
    }
    this.#size = size
    return { size, added }
  }
}

function shortened(encoded: Uint8Array): string | number {
  const value = decodeValue(encoded)
  if (value.type === 'integer') return value.integer
  return Buffer.from(value.bytes.subarray(0, TEXT_BYTES_MAX)).toString('latin1')
}
