// The scripts that clients may call by their SHA1. As in Valkey, scripts from EVAL make room only for each other: a client that has sent
// SCRIPT LOAD uses EVALSHA also inside MULTI, where it cannot repeat the command after NOSCRIPT.
import { createHash } from 'node:crypto'
import { type Script, parseScript } from './parser.ts'

const EVALUATED_MAX = 1_000
/** 32 MiB for the scripts from SCRIPT LOAD, where each counts 256 bytes extra. Beyond that the least recently used ones are forgotten. */
const LOADED_BYTES_MAX = 33_554_432
/** Syntax trees are kept for 2 MiB of scripts, counted in the same way. A tree may take fifty times as much memory as its text. */
const PARSED_BYTES_MAX = 2_097_152
const SCRIPT_BYTES = 256

export class ScriptCache {
  /** The texts from EVAL and from SCRIPT LOAD, a character for each byte. */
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

  /** Keeps a script from EVAL, and returns its SHA1. @throws Refused */
  add(text: Buffer): string {
    const hash = this.#check(text)
    if (!this.#evaluated.has(hash)) this.#evaluated.add(hash, text.toString('latin1'), 1)
    return hash
  }

  /** Keeps a script from SCRIPT LOAD, and returns its SHA1. @throws Refused */
  load(text: Buffer): string {
    const hash = this.#check(text)
    if (this.#loaded.get(hash) === undefined)
      this.#loaded.add(hash, text.toString('latin1'), text.length + SCRIPT_BYTES)
    return hash
  }

  clear(): void {
    for (const scripts of [this.#evaluated, this.#loaded, this.#parsed]) scripts.clear()
  }

  /** Returns the SHA1 of a script that can be parsed. @throws Refused */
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

/** Forgets the least recently used values while their sizes add up to more than `sizeMax`. */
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

  /** The key must be new. */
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
