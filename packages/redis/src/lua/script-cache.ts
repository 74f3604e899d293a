// Caches the scripts that clients can call by SHA1. As in Valkey, scripts from EVAL never evict scripts from SCRIPT LOAD, because a client
// that has loaded a script may use EVALSHA inside MULTI, where it cannot retry after NOSCRIPT.
import { createHash } from 'node:crypto'
import { type Script, parseScript } from './parser.ts'

const EVALUATED_MAX = 1_000
/** 32 MiB for scripts from SCRIPT LOAD, including 256 bytes of overhead each. Beyond that, the least recently used scripts are evicted. */
const LOADED_BYTES_MAX = 33_554_432
/**
 * Syntax trees are cached for up to 2 MiB of source, counting 256 bytes of overhead per script. The limit is low because a tree can take
 * fifty times as much memory as its source.
 */
const PARSED_BYTES_MAX = 2_097_152
const SCRIPT_BYTES = 256

export class ScriptCache {
  /** The source code from EVAL and from SCRIPT LOAD, with one character per byte. */
  readonly #evaluated = new ScriptLru<string>(EVALUATED_MAX)
  readonly #loaded = new ScriptLru<string>(LOADED_BYTES_MAX)
  readonly #parsed = new ScriptLru<Script>(PARSED_BYTES_MAX)

  has(hash: string): boolean {
    return this.#evaluated.has(hash) || this.#loaded.has(hash)
  }

  get(hash: string): Script | undefined {
    const text = this.#loaded.get(hash) ?? this.#evaluated.get(hash)
    if (text === undefined) return undefined
    return this.#parsed.get(hash) ?? this.#parse(hash, Buffer.from(text, 'latin1'))
  }

  /**
   * Caches a script from EVAL, and returns its SHA1.
   * @throws CommandError
   */
  add(text: Buffer): string {
    const hash = this.#check(text)
    if (!this.#evaluated.has(hash)) this.#evaluated.add(hash, text.toString('latin1'), 1)
    return hash
  }

  /**
   * Caches a script from SCRIPT LOAD, and returns its SHA1.
   * @throws CommandError
   */
  load(text: Buffer): string {
    const hash = this.#check(text)
    if (this.#loaded.get(hash) === undefined)
      this.#loaded.add(hash, text.toString('latin1'), text.length + SCRIPT_BYTES)
    return hash
  }

  clear(): void {
    for (const scripts of [this.#evaluated, this.#loaded, this.#parsed]) scripts.clear()
  }

  /**
   * Checks that the script parses, and returns its SHA1.
   * @throws CommandError
   */
  #check(text: Buffer): string {
    const hash = createHash('sha1').update(text).digest('hex')
    if (!this.#parsed.has(hash)) this.#parse(hash, text)
    return hash
  }

  #parse(hash: string, text: Buffer): Script {
    const script = parseScript(text)
    this.#parsed.add(hash, script, text.length + SCRIPT_BYTES)
    return script
  }
}

/** Evicts the least recently used values when the total size exceeds `sizeMax`. */
class ScriptLru<Value> {
  readonly #sizeMax: number
  /** In the order of use, the most recent last. */
  readonly #entries = new Map<string, { readonly value: Value; readonly size: number }>()
  #size = 0

  constructor(sizeMax: number) {
    this.#sizeMax = sizeMax
  }

  has(key: string): boolean {
    return this.#entries.has(key)
  }

  get(key: string): Value | undefined {
    const entry = this.#entries.get(key)
    if (entry === undefined) return undefined
    this.#entries.delete(key)
    this.#entries.set(key, entry)
    return entry.value
  }

  /** The key must not be in the cache yet. */
  add(key: string, value: Value, size: number): void {
    this.#entries.set(key, { value, size })
    this.#size += size
    for (const [oldest, entry] of this.#entries) {
      if (this.#size <= this.#sizeMax) break
      this.#entries.delete(oldest)
      this.#size -= entry.size
    }
  }

  clear(): void {
    this.#entries.clear()
    this.#size = 0
  }
}
