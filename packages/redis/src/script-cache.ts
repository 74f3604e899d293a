// The scripts that clients may call by their SHA1. As in Valkey, scripts from EVAL make room only for each other: a client that has sent
// SCRIPT LOAD uses EVALSHA also inside MULTI, where it cannot repeat the command after NOSCRIPT.
import { createHash } from 'node:crypto'
import { type Script, scriptOf } from './lua/syntax.ts'

const PARSED_MAX = 1_000
/** 32 MiB for the scripts from SCRIPT LOAD, where each counts 256 bytes extra. Beyond that the least recently used ones are forgotten. */
const LOADED_BYTES_MAX = 33_554_432
const SCRIPT_BYTES = 256

export class ScriptCache {
  /** Both maps are in the order of use, the most recent script last. */
  readonly #parsed = new Map<string, Script>()
  /** The texts from SCRIPT LOAD, a character for each byte. A text takes much less memory than its syntax tree. */
  readonly #loaded = new Map<string, string>()
  #loadedBytes = 0

  has(hash: string): boolean {
    return this.#parsed.has(hash) || this.#loaded.has(hash)
  }

  get(hash: string): Script | undefined {
    const text = this.#loaded.get(hash)
    if (text !== undefined) putLast(this.#loaded, hash, text)
    const script =
      this.#parsed.get(hash) ?? (text === undefined ? undefined : scriptOf(Buffer.from(text, 'latin1')))
    if (script !== undefined) this.#keep(hash, script)
    return script
  }

  /** Keeps a script from EVAL, and returns its SHA1. @throws Refused */
  add(text: Buffer): string {
    const hash = createHash('sha1').update(text).digest('hex')
    if (!this.#parsed.has(hash)) this.#keep(hash, scriptOf(text))
    return hash
  }

  /** Keeps a script from SCRIPT LOAD, and returns its SHA1. @throws Refused */
  load(text: Buffer): string {
    const hash = this.add(text)
    if (!this.#loaded.has(hash)) this.#loadedBytes += text.length + SCRIPT_BYTES
    putLast(this.#loaded, hash, text.toString('latin1'))
    for (const [oldest, { length }] of this.#loaded) {
      if (this.#loadedBytes <= LOADED_BYTES_MAX) break
      this.#loaded.delete(oldest)
      this.#loadedBytes -= length + SCRIPT_BYTES
    }
    return hash
  }

  clear(): void {
    this.#parsed.clear()
    this.#loaded.clear()
    this.#loadedBytes = 0
  }

  #keep(hash: string, script: Script): void {
    putLast(this.#parsed, hash, script)
    if (this.#parsed.size <= PARSED_MAX) return
    const [oldest = ''] = this.#parsed.keys()
    this.#parsed.delete(oldest)
  }
}

function putLast<Value>(map: Map<string, Value>, key: string, value: Value): void {
  map.delete(key)
  map.set(key, value)
}
