// Stores tagged values that may exceed one row of 1 MiB, by compressing and splitting them (docs/internals/tags.md, "Next.js").
import { randomUUID } from 'node:crypto'
import { promisify } from 'node:util'
import { brotliCompress, brotliDecompress, constants } from 'node:zlib'
import {
  type Cache,
  type Entry,
  isWriteRefused,
  type Keyspace,
  type Moment,
  QuorateError,
  resolveCodec,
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

export type Stored =
  | { readonly plain: Uint8Array }
  | { readonly brotli: Uint8Array }
  | { readonly chunks: string[] }

interface WriteOptions {
  readonly ttl: number
  readonly tags: readonly string[]
  readonly since: Moment
}

export class ChunkedStore {
  readonly #entries: Keyspace<Stored>
  /** Invariant: a chunk's key is written once, so a reader never joins the chunks of two writes. */
  readonly #chunks: Keyspace<Uint8Array>
  /** An untagged copy of each entry's chunk list. The next writer needs it, because it cannot read an invalidated entry. */
  readonly #chunkLists: Keyspace<string[]>

  constructor(cache: Cache, prefix: string) {
    // Unlike the codec's name, the codec itself does not warn about the `Buffer`s that this store writes.
    const options = { codec, tagScope: prefix } as const
    this.#entries = cache.keyspace(prefix, options)
    this.#chunks = cache.keyspace(`${prefix}chunk:`, options)
    this.#chunkLists = cache.keyspace(`${prefix}chunks-of:`, options)
  }

  /** Also returns a softly invalidated entry. Pass its value to `unpack`. */
  getEntry(key: string, tags: readonly string[]): Promise<Entry<Stored> | undefined> {
    return this.#entries.getEntry(key, { tags, allowStale: true })
  }

  /** Resolves with the value that was set, or with undefined if a chunk is lost. */
  async unpack(stored: Stored): Promise<unknown> {
    const bytes = await this.#bytesOf(stored)
    return bytes && codec.decode(bytes)
  }

  /** Stores the value. If the write is refused, deletes the key, so that the outdated value is no longer served. */
  async set(key: string, value: unknown, options: WriteOptions): Promise<void> {
    try {
      // Copy the bytes, because a codec may reuse its array.
      await this.#setBytes(key, new Uint8Array(codec.encode(value)), options)
    } catch (error) {
      if (isWriteRefused(error)) await this.#entries.del(key)
      throw error
    }
  }

  async #bytesOf(stored: Stored): Promise<Uint8Array | undefined> {
    if ('plain' in stored) return stored.plain
    if ('brotli' in stored) return decompress(stored.brotli)
    const chunks = await Promise.all(stored.chunks.map((key) => this.#chunks.get(key)))
    return chunks.every((chunk) => chunk !== undefined) ? decompress(Buffer.concat(chunks)) : undefined
  }

  async #setBytes(key: string, plain: Uint8Array, options: WriteOptions): Promise<void> {
    if (plain.length <= PLAIN_BYTES_MAX) return this.#setEntry(key, { plain }, options)
    const brotli = await compress(plain, BROTLI)
    if (brotli.length <= CHUNK_BYTES) return this.#setEntry(key, { brotli }, options)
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
      await this.#setEntry(key, { chunks }, options)
    } catch (error) {
      await this.#chunks.delMany(chunks)
      throw error
    }
    let replaced: string[] = []
    const swap = (listed: string[] = []): string[] => {
      replaced = listed
      return chunks
    }
    await this.#chunkLists.update(key, swap, { ttl })
    await this.#chunks.delMany(replaced)
  }

  async #setEntry(key: string, stored: Stored, options: WriteOptions): Promise<void> {
    await this.#entries.set(key, stored, { ...options, allowStale: true })
  }
}
