// Stores tagged values that may exceed one row of 1 MiB, by compressing and splitting them (docs/internals/adapters.md, "Next.js").
import { randomUUID } from 'node:crypto'
import { promisify } from 'node:util'
import { brotliCompress, brotliDecompress, constants } from 'node:zlib'
import { AS_PLAIN, AS_STORED, resultsByKey } from '@quorate/protocol'
import {
  type Cache,
  type Entry,
  FOR_ADAPTER,
  isWriteRefused,
  type Keyspace,
  type Moment,
  QuorateError,
  resolveCodec,
  uncounted,
} from '@quorate/client'

const PLAIN_BYTES_MAX = 64 * 2 ** 10
/** The size of a chunk. It is half of a row, which leaves the other half for tags. */
const CHUNK_BYTES = 512 * 2 ** 10
const COMPRESSED_BYTES_MAX = 16 * 2 ** 20
/** Chunks are written before their entry, and must not expire before it. */
const CHUNK_TTL_MARGIN_MS = 120_000
/** A page holds its content several times, far apart, so a large window saves more than a high quality would. */
const BROTLI = { params: { [constants.BROTLI_PARAM_QUALITY]: 2, [constants.BROTLI_PARAM_LGWIN]: 24 } }

const codec = resolveCodec('msgpack')
const compress = promisify(brotliCompress)
const decompress = promisify(brotliDecompress)

/** A write that loses this often to other writes of its key gives up. */
const WRITE_ATTEMPTS_MAX = 5

type Content =
  | { readonly plain: Uint8Array }
  | { readonly brotli: Uint8Array }
  | { readonly chunks: string[] }

export type StoredContent = Content & { readonly render?: Render }

/** Describes the render of a page, so that overlapping renders can be ordered. */
export interface Render {
  readonly startedAtMs: number
  /** Whether `res.revalidate()` has asked for the render. */
  readonly isOnDemand: boolean
}

/** Without a condition, a write replaces any entry. */
export type ReplaceCondition =
  | 'ifAbsent'
  /** The write replaces the version that its request has read. It replaces a later entry only if that comes from an older render. */
  | { readonly render: Render; readonly readVersion: number | undefined }

interface WriteOptions {
  readonly ttl: number
  readonly tags: readonly string[]
  readonly since: Moment
  readonly condition: ReplaceCondition | undefined
}

export class ChunkedStore {
  readonly #cache: Cache
  readonly #entries: Keyspace<StoredContent>
  /** Invariant: a chunk's key is written once, so a reader never joins the chunks of two writes. */
  readonly #chunks: Keyspace<Uint8Array>
  /** An untagged copy of each entry's chunk list. The next writer needs it, because it cannot read an invalidated entry. */
  readonly #chunkLists: Keyspace<string[]>

  constructor(cache: Cache, prefix: string) {
    this.#cache = cache
    // A repeated `del` would spare these entries, which are plain.
    const options = { ...FOR_ADAPTER, codec, tagScope: prefix, retryInvalidations: false } as const
    this.#entries = cache.keyspace(prefix, options)
    this.#chunks = cache.keyspace(`${prefix}chunk:`, options)
    this.#chunkLists = cache.keyspace(`${prefix}chunks-of:`, options)
  }

  /** Also returns a softly invalidated entry. Pass its value to `unpack`. */
  getEntry(key: string, tags: readonly string[]): Promise<Entry<StoredContent> | undefined> {
    return this.#entries.getEntry(key, { tags, allowStale: true })
  }

  /** Resolves with the value that was set, or with undefined if a chunk is lost. */
  async unpack(stored: StoredContent): Promise<unknown> {
    const bytes = await this.#bytesOf(stored)
    return bytes && codec.decode(bytes)
  }

  /** Stores the value. If the write is refused, deletes the key, so that the outdated value is no longer served. */
  async set(key: string, value: unknown, options: WriteOptions): Promise<void> {
    try {
      // Copy the bytes, because a codec may reuse its array.
      await this.#setBytes(key, new Uint8Array(codec.encode(value)), options)
    } catch (error) {
      if (isWriteRefused(error) && options.condition !== 'ifAbsent') await this.#entries.del(key)
      throw error
    }
  }

  async #bytesOf(stored: StoredContent): Promise<Uint8Array | undefined> {
    if ('plain' in stored) return stored.plain
    if ('brotli' in stored) return decompress(stored.brotli)
    const chunks = await Promise.all(
      stored.chunks.map((key) => uncounted(this.#cache, this.#chunks.get(key))),
    )
    return chunks.every((chunk) => chunk !== undefined) ? decompress(Buffer.concat(chunks)) : undefined
  }

  async #setBytes(key: string, plain: Uint8Array, options: WriteOptions): Promise<void> {
    if (plain.length <= PLAIN_BYTES_MAX) return void (await this.#setEntry(key, { plain }, options))
    const brotli = await compress(plain, BROTLI)
    if (brotli.length <= CHUNK_BYTES) return void (await this.#setEntry(key, { brotli }, options))
    if (brotli.length <= COMPRESSED_BYTES_MAX) return this.#setChunks(key, brotli, options)
    throw new QuorateError(
      'VALUE_TOO_LARGE',
      'not-done',
      `it has ${brotli.length} bytes after compression, and the limit is ${COMPRESSED_BYTES_MAX}`,
    )
  }

  async #setChunks(key: string, bytes: Uint8Array, options: WriteOptions): Promise<void> {
    const ttl = options.ttl + CHUNK_TTL_MARGIN_MS
    const chunks: string[] = []
    try {
      // One chunk at a time leaves room on the connection for the reads of other requests.
      for (let at = 0; at < bytes.length; at += CHUNK_BYTES) {
        const chunk = randomUUID()
        chunks.push(chunk)
        await this.#chunks.set(chunk, bytes.subarray(at, at + CHUNK_BYTES), { ttl })
      }
      if (!(await this.#setEntry(key, { chunks }, options))) return await this.#discard(chunks)
    } catch (error) {
      await this.#discard(chunks)
      throw error
    }
    let replaced: string[] = []
    const swap = (listed: string[] = []): string[] => {
      replaced = listed
      return chunks
    }
    await this.#chunkLists.update(key, swap, { ...AS_PLAIN, ttl })
    await this.#discard(replaced)
  }

  /** A chunk that cannot be deleted expires, so that failure must not fail the write or hide its error. */
  async #discard(chunks: readonly string[]): Promise<void> {
    await resultsByKey(this.#chunks.delMany(chunks))
  }

  /** Resolves with false if the condition has kept another entry. */
  async #setEntry(key: string, content: Content, { condition, ...rest }: WriteOptions): Promise<boolean> {
    // An invalidated entry must keep out the build's page and a witness, which are no newer than it is. Next.js can render a page again, so a
    // condition does not make it a kept entry.
    const options = { ...AS_STORED, ...AS_PLAIN, ...rest, allowStale: true }
    if (condition === undefined) return (await this.#entries.set(key, content, options)).applied
    if (condition === 'ifAbsent')
      return (await this.#entries.set(key, content, { ...options, ifAbsent: true })).applied
    const { render } = condition
    let version = condition.readVersion ?? 0
    for (let attempt = 0; attempt < WRITE_ATTEMPTS_MAX; attempt++) {
      const expected = version === 0 ? { ifAbsent: true } : { ifVersion: version }
      const result = await this.#entries.set(key, { ...content, render }, { ...options, ...expected })
      if (result.applied) return true
      const rival = (await uncounted(this.#cache, this.getEntry(key, [])))?.value.render
      if (rival !== undefined && isNewer(rival, render)) return false
      version = result.version
    }
    return false
  }
}

/** Orders two overlapping renders. Only `res.revalidate()` promises new data, so its render wins whatever the clocks say. */
const isNewer = (one: Render, other: Render): boolean =>
  one.isOnDemand === other.isOnDemand ? one.startedAtMs > other.startedAtMs : one.isOnDemand
