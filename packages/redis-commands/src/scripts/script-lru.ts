// Keeps the texts of scripts by their SHA-1, within a bound.
import { createHash } from 'node:crypto'

/** The memory overhead of a script. */
const SCRIPT_BYTES = 256

export const shaOf = (source: Buffer): string => createHash('sha1').update(source).digest('hex')

/** Evicts the least recently used scripts beyond either limit. */
export class ScriptLru {
  readonly #bytesMax: number
  readonly #countMax: number
  /** In the order of use, the most recent last. */
  readonly #sources = new Map<string, Buffer>()
  #bytes = 0
  /** The last key of `#sources`. A busy script is mostly there already, and moving it would keep rebuilding the map. */
  #newest = ''

  constructor(bytesMax: number, countMax: number = Infinity) {
    this.#bytesMax = bytesMax
    this.#countMax = countMax
  }

  get(sha: string): Buffer | undefined {
    const source = this.#sources.get(sha)
    if (source === undefined || sha === this.#newest) return source
    this.#newest = sha
    this.#sources.delete(sha)
    this.#sources.set(sha, source)
    return source
  }

  /** Copies the source, because a view would keep a whole request alive. */
  add(sha: string, source: Buffer): void {
    if (this.get(sha) !== undefined) return
    this.#sources.set(sha, Buffer.from(new Uint8Array(source).buffer))
    this.#newest = sha
    this.#bytes += source.length + SCRIPT_BYTES
    for (const [oldest, { length }] of this.#sources) {
      if (this.#bytes <= this.#bytesMax && this.#sources.size <= this.#countMax) break
      this.#sources.delete(oldest)
      this.#bytes -= length + SCRIPT_BYTES
    }
  }

  shas(): Iterable<string> {
    return this.#sources.keys()
  }

  clear(): void {
    this.#sources.clear()
    this.#bytes = 0
  }
}
