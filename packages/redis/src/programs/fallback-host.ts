// The host of one run in the fallback. It answers from the reads that the port has made so far, and guesses that any other key is missing.
import type { Change } from '@quorate/client'
import { bufferOf, type ProgramHost } from '@quorate/commands'
import { type ChannelMessage, type Effect, type ProgramEntry, slotOf } from '@quorate/protocol'
import { clientValueOf } from '../keyspace/codec.ts'
import { type KeyRead, type KeyReads, nameOf } from '../keyspace/key-read.ts'

/** No key has this slot, so a program without a slot stops at its first key. */
const NO_SLOT = -1

export const channelNameOf = ({ kind, channel }: ChannelMessage): string =>
  `${kind} ${nameOf(bufferOf(channel))}`

export class FallbackHost implements ProgramHost {
  readonly now: number
  readonly slot: number
  readonly isReadOnly = false
  // These two values never affect stored data, because the fallback discards any run that writes a collection.
  readonly collectionBytesMax: number = Infinity
  readonly pageBytes = 2_048
  /** The keys that the run has read, by name. */
  readonly used: Map<string, Buffer> = new Map()
  readonly guessedKeys: Buffer[] = []
  readonly guessedChannels: Map<string, ChannelMessage> = new Map()
  readonly #reads: KeyReads
  readonly #receivers: ReadonlyMap<string, number>

  constructor(key: Buffer | null, now: number, reads: KeyReads, receivers: ReadonlyMap<string, number>) {
    this.slot = key === null ? NO_SLOT : slotOf(key)
    this.now = Math.floor(now)
    this.#reads = reads
    this.#receivers = receivers
  }

  read(bytes: Uint8Array, name: string = nameOf(bufferOf(bytes))): ProgramEntry | null {
    const key = bufferOf(bytes)
    const read = this.#reads.get(name)
    if (read === undefined && !this.used.has(name)) this.guessedKeys.push(key)
    this.used.set(name, key)
    // A read does not report whether the entry is pinned. The commit preserves the pin by using `replace`.
    return read?.stored === undefined
      ? null
      : { value: read.stored, version: read.version, expiresAt: this.#deadlineOf(read), pinned: false }
  }

  /** The cluster checks the rights, at each read and at the commit. */
  may(): boolean {
    return true
  }

  receivers(message: ChannelMessage): number {
    const count = this.#receivers.get(channelNameOf(message))
    if (count === undefined) this.guessedChannels.set(channelNameOf(message), message)
    return count ?? 0
  }

  random(): number {
    return Math.random()
  }

  /** Returns the transaction that applies the effects if every key that the run has read is unchanged. */
  changesOf(effects: readonly Effect[]): Change[] {
    const changes = new Map<string, Change>()
    for (const effect of effects) {
      const name = nameOf(bufferOf(effect.key))
      changes.set(name, this.#changeOf(effect, this.used.has(name) ? this.#reads.get(name) : undefined))
    }
    for (const [name, key] of this.used) {
      const version = this.#reads.get(name)?.version ?? 0
      const condition = version === 0 ? { ifAbsent: true } : { ifVersion: version }
      changes.set(name, { ...(changes.get(name) ?? { op: 'check', key }), ...condition })
    }
    return [...changes.values()]
  }

  #changeOf(effect: Effect, read: KeyRead | undefined): Change {
    const { key } = effect
    if (effect.op === 'delete') return { op: 'del', key }
    const ttl = effect.expiresAt === 0 ? null : effect.expiresAt - this.now
    if (effect.op === 'expire') {
      if (ttl !== null) return { op: 'touch', key, ttl }
      // After EXPIRE and PERSIST, a `persist` would change nothing, and WATCH would miss both commands.
      const isUnchanged = read?.stored !== undefined && this.#deadlineOf(read) === 0
      return isUnchanged ? { op: 'replace', key, value: clientValueOf(read.stored) } : { op: 'persist', key }
    }
    const value = clientValueOf(effect.value)
    // An unchanged deadline is not written again, because it would move by the time that the commit takes.
    if (read?.entry !== undefined && !effect.pinned && effect.expiresAt === this.#deadlineOf(read))
      return { op: 'replace', key, value }
    return { op: 'set', key, value, ...(ttl !== null && { ttl }), ...(effect.pinned && { evict: false }) }
  }

  /** Moves a deadline from the log clock to the port's clock. */
  #deadlineOf({ entry }: KeyRead): number {
    return entry?.ttl === undefined ? 0 : this.now + Math.max(1, Math.floor(entry.ttl))
  }
}
