// The sort key that the deadline index is working on, as bytes. Most new deadlines reach the store without ever becoming a string.
import { limits } from '@quorate/protocol'
import { LOOPED_BYTES_MAX } from '../entries/key-name.ts'
import { DEADLINE_BYTES, deadlineOf, TWO_TO_32 } from './deadline-name.ts'

export interface KeyHasher {
  hash(bytes: Uint8Array, at: number, length: number): number
}

/** An odd factor that spreads consecutive deadlines over all bits of a hash. */
const SPREAD = 0x9e3779b1

export class SortKeyBuffer {
  readonly bytes: Uint8Array = new Uint8Array(DEADLINE_BYTES + limits.storedKeyBytes)
  length = 0
  deadline = 0
  readonly #buffer = Buffer.from(this.bytes.buffer)
  readonly #view = new DataView(this.bytes.buffer)
  #keyHash = 0

  get hash(): number {
    return this.#keyHash ^ Math.imul(this.deadline, SPREAD)
  }

  setKey(key: Uint8Array, at: number, length: number, hash: number): void {
    const { bytes } = this
    if (length > LOOPED_BYTES_MAX) bytes.set(key.subarray(at, at + length), DEADLINE_BYTES)
    else for (let byte = 0; byte < length; byte++) bytes[DEADLINE_BYTES + byte] = key[at + byte] ?? 0
    this.length = DEADLINE_BYTES + length
    this.#keyHash = hash
  }

  setDeadline(deadline: number): this {
    this.deadline = deadline
    this.#view.setUint32(0, Math.floor(deadline / TWO_TO_32))
    this.#view.setUint32(4, deadline >>> 0)
    return this
  }

  setText(text: string, hasher: KeyHasher): this {
    const { bytes } = this
    if (text.length > LOOPED_BYTES_MAX) this.#buffer.write(text, 'latin1')
    else for (let at = 0; at < text.length; at++) bytes[at] = text.charCodeAt(at)
    this.length = text.length
    this.deadline = deadlineOf(text)
    this.#keyHash = hasher.hash(bytes, DEADLINE_BYTES, text.length - DEADLINE_BYTES)
    return this
  }

  toText(): string {
    return this.#buffer.toString('latin1', 0, this.length)
  }
}
