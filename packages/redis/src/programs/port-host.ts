// The host of one run at the port. It answers from the reads that the port has made so far, and guesses that any other key is missing.
import type { ProgramHost } from '@quorate/redis-commands'
import {
  bufferOf,
  type ChannelMessage,
  deadlineSummaryAt,
  type ProgramEntry,
  slotOf,
} from '@quorate/protocol'
import type { Random } from '@quorate/runtime'
import type { Context } from '../context.ts'
import { type KeyRead, type KeyReads, nameOf } from '../keyspace/key-read.ts'

/** No key has this slot, so a program without a slot stops at its first key. */
const NO_SLOT = -1

export const channelNameOf = ({ kind, channel }: ChannelMessage): string =>
  `${kind} ${nameOf(bufferOf(channel))}`

export class PortHost implements ProgramHost {
  readonly now: number
  readonly slot: number
  readonly isReadOnly = false
  // These two values never affect stored data, because the port discards any run that writes.
  readonly collectionBytesMax: number = Infinity
  readonly pageBytes = 2_048
  /** The keys that the run has read, by name. */
  readonly used: Map<string, Buffer> = new Map()
  readonly guessedKeys: Buffer[] = []
  readonly guessedChannels: Map<string, ChannelMessage> = new Map()
  /** True once the run has read a hash whose fields expire. Their deadlines are on the log clock, which only a leader knows. */
  hasReadFieldDeadlines = false
  readonly #random: Random
  readonly #reads: KeyReads
  readonly #receivers: ReadonlyMap<string, number>

  constructor(
    { now, runtime }: Context,
    key: Buffer | null,
    reads: KeyReads,
    receivers: ReadonlyMap<string, number>,
  ) {
    this.slot = key === null ? NO_SLOT : slotOf(key)
    this.now = Math.floor(now())
    this.#random = runtime.random
    this.#reads = reads
    this.#receivers = receivers
  }

  read(bytes: Uint8Array): ProgramEntry | null {
    const name = nameOf(bufferOf(bytes))
    const key = bufferOf(bytes)
    const read = this.#reads.get(name)
    if (read === undefined && !this.used.has(name)) this.guessedKeys.push(key)
    this.used.set(name, key)
    this.hasReadFieldDeadlines ||=
      read?.stored?.type === 'bytes' && deadlineSummaryAt(read.stored.bytes) !== null
    return read?.stored === undefined
      ? null
      : {
          value: read.stored,
          version: read.version,
          expiresAt: this.#deadlineOf(read),
          pinned: false,
          entryClass: undefined,
        }
  }

  /** The cluster checks the rights, at each read. */
  may(): boolean {
    return true
  }

  receivers(message: ChannelMessage): number {
    const count = this.#receivers.get(channelNameOf(message))
    if (count === undefined) this.guessedChannels.set(channelNameOf(message), message)
    return count ?? 0
  }

  random(): number {
    return this.#random.next()
  }

  /** Moves a deadline from the log clock to the port's clock. A value that the read has hidden has expired, whatever that clock says. */
  #deadlineOf({ entry }: KeyRead): number {
    if (entry === undefined) return this.now
    return entry.ttl === undefined ? 0 : this.now + Math.max(1, Math.floor(entry.ttl))
  }
}
