// The unit in which a value is read, written and compared.
import { taggedEntry } from '@quorate/redis-commands'
import type { RedisConnection } from './redis-connection.ts'
import { type RespCommand, KeyError, type RespReply, ReplyTooLarge, UnsupportedKey } from './resp.ts'

export interface SourcePage {
  /** The number of members in this page. */
  readonly members: number
  /** The size of its data. */
  readonly bytes: number
  /** True if it has fields that expire, or that have gone since they were listed. */
  readonly hasDeadlines?: boolean
  /** True if `writes` needs a target whose fields can expire. */
  readonly writesDeadlines?: boolean
  /** For a hash, the time at which all fields of this page will have expired, or Infinity. */
  readonly lastDeadline?: number
  /** Returns the commands that add this page to `key`, after all earlier pages. */
  writes(key: string, target: { readonly isBeforeRedis7: boolean }): RespCommand[]
  /** Resolves with the name of a part that differs in the target's key of the same name, or with null. */
  difference(target: RedisConnection): Promise<string | null>
}

export interface PagedKey {
  readonly source: RedisConnection
  readonly key: string
  /** The number of members, or of bytes in a string. */
  readonly length: number
  /** The number of members to ask for at a time. */
  readonly count: number
  /** A longer reply to the read of a page is discarded. */
  readonly replyBytesMax: number
  /** Called with the number of members in each page that has been handled. */
  readonly onPage?: (members: number) => void
}

/** The size that a page, and a transaction at the target, should have. Quorate runs a call of this size as an ordinary program. */
export const SOURCE_PAGE_BYTES = 262_144

/** Quorate's limit for a member with its field names (docs/operations/limits.md, "Limits of Redis commands"). */
const MEMBER_BYTES_MAX = 8_388_608 + 65_536 - 64

export function checkMemberSize(bytes: number): void {
  if (bytes > MEMBER_BYTES_MAX)
    throw new UnsupportedKey(`a member has ${bytes} bytes, and Quorate takes 8 MiB (limit: member_bytes)`)
}

const GROWTH = 1.25
const CHANGED = 'it changed while it was read'

export const changedWhileRead = (): KeyError => new KeyError(CHANGED)

/**
 * A key that another program deletes or replaces between two reads causes an error of the source. A stream that has got entries since its
 * header was read makes the target refuse the header's counters.
 */
export const isChangeError = (error: KeyError): boolean =>
  error.message === CHANGED ||
  (['WRONGTYPE', 'NOGROUP'].includes(error.code) && error.message !== taggedEntry.text) ||
  error.isGeneric(/no such key|XSETID is smaller/i)

/** Quorate names the limit in its error. These limits concern the key, whereas the others concern one call. */
const LIMIT_OF_KEY = /\(limit: (?:collection|member|value)_bytes\)/

export const isUnsupported = (error: KeyError): boolean =>
  error instanceof UnsupportedKey || error.message === taggedEntry.text || LIMIT_OF_KEY.test(error.message)

export const areEqual = (one: readonly unknown[], other: readonly unknown[]): boolean =>
  one.length === other.length && one.every((item, at) => item === other[at])

/** Reads the pages of one key with fewer members while these are larger than the server's estimate has suggested. */
export class KeyPageReader {
  /** The number of members that the last read has asked for. Between 1 and the planned count. */
  count: number
  readonly #paged: PagedKey
  /** The count of the next read. It grows again after each page that has fit. */
  #next: number

  constructor(paged: PagedKey) {
    this.#paged = paged
    this.count = this.#next = paged.count
  }

  /** @throws ReplyTooLarge if not even one member fits, or if the page has an ordinary size and the bound was too low. */
  async read(commandFor: (count: number) => RespCommand): Promise<RespReply> {
    const { source, replyBytesMax, count: planned } = this.#paged
    for (;;) {
      this.count = this.#next
      try {
        const reply = await source.send(commandFor(this.count), replyBytesMax)
        this.#next = Math.min(planned, Math.ceil(this.count * GROWTH))
        return reply
      } catch (error) {
        if (!(error instanceof ReplyTooLarge) || this.count === 1 || error.bytes <= SOURCE_PAGE_BYTES)
          throw error
        this.#next = Math.max(
          1,
          Math.floor((this.count * Math.max(replyBytesMax, SOURCE_PAGE_BYTES)) / error.bytes / 2),
        )
      }
    }
  }
}
