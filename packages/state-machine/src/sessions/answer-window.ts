/**
 * A session's stored answers, by sequence number. All sequence numbers are in (`ackedUpTo`, `ackedUpTo + limits.sessionWindow`].
 *
 * Nearly all answers are plain `written` results, which are packed as numbers into a ring buffer. Objects are used only for other results,
 * and for `written` results whose sequence numbers are so far apart that the ring would be mostly empty.
 */
import { limits } from '@quorate/protocol'
import { failInvariant } from '../assert.ts'
import { addHash, emptySum, type HashValue } from '../hash.ts'
import {
  type ExecutedAnswer,
  type MovedAnswer,
  type StoredAnswer,
  storedAnswerHash,
  WRITTEN_BYTES,
  writtenHash,
} from './stored-answer.ts'

/** The number of array elements per answer: sequence (0 = free), epoch, version and t. */
const STRIDE = 4
const INITIAL_CAPACITY = 16
/** An empty ring is freed if its capacity exceeds both this many answers and `SPARE_FACTOR` times the expected answers. */
const IDLE_CAPACITY = 32
const SPARE_FACTOR = 8

export class AnswerWindow {
  #ring: Float64Array = noRing
  #inRing = 0
  #expected = 0
  #others: Map<number, StoredAnswer> = new Map()
  #othersBytes = 0

  get size(): number {
    return this.#inRing + this.#others.size
  }

  /** The total encoded size of all answers. */
  get bytes(): number {
    return this.#inRing * WRITTEN_BYTES + this.#othersBytes
  }

  /** Returns an upper bound of `bytes` once the answers up to `ackedUpTo` are forgotten. */
  bytesAbove(ackedUpTo: number): number {
    let { bytes } = this
    for (const [sequence, stored] of this.#others) if (sequence <= ackedUpTo) bytes -= stored.bytes
    return bytes
  }

  get(sequence: number): ExecutedAnswer | MovedAnswer | undefined {
    const at = this.#offsetOf(sequence)
    if (at >= 0) return this.#written(at)
    return this.#others.size === 0 ? undefined : this.#others.get(sequence)?.answer
  }

  /**
   * Hints that `count` consecutive answers may follow, so that the ring buffer can be sized in one step. Growing it repeatedly would take
   * longer than storing the answers. A busy client empties the ring with almost every batch, so an empty ring is freed only here, if it is
   * too small or far too large.
   */
  expect(count: number): void {
    this.#expected = Math.min(count, limits.sessionWindow)
    if (this.#inRing > 0) return
    const capacity = this.#ring.length / STRIDE
    if (capacity < this.#expected || capacity > Math.max(IDLE_CAPACITY, SPARE_FACTOR * this.#expected))
      this.#ring = noRing
  }

  /** Stores a `written` answer for a new sequence number. `version` is used for both the result and the position. */
  setWritten(sequence: number, epoch: number, version: number, t: number): void {
    if (!this.#ensureCapacity(sequence)) {
      const answer: ExecutedAnswer = {
        type: 'applied',
        position: { epoch, version, t },
        result: { type: 'written', version },
      }
      this.setOther(sequence, { answer, bytes: WRITTEN_BYTES, hash: null })
      return
    }
    const ring = this.#ring
    const at = this.#ringAt(sequence)
    ring[at] = sequence
    ring[at + 1] = epoch
    ring[at + 2] = version
    ring[at + 3] = t
    this.#inRing += 1
  }

  /** Stores any other answer for a new sequence. */
  setOther(sequence: number, stored: StoredAnswer): void {
    if (this.#others.has(sequence)) failInvariant(`sequence ${sequence} executed twice`)
    this.#others.set(sequence, stored)
    this.#othersBytes += stored.bytes
  }

  /** Drops the answers with sequence numbers from `from` to `to`, inclusive. There must be no answers below `from`. */
  forget(from: number, to: number): void {
    // `to` comes from the client and may be huge. If the range is larger than the number of stored answers, iterate over the answers
    // instead, because the session window limits their number.
    if (to - from < this.size) for (let sequence = from; sequence <= to; sequence++) this.#remove(sequence)
    else for (const sequence of this.#unsorted()) if (sequence <= to) this.#remove(sequence)
  }

  /** Returns the sequence numbers in ascending order. */
  sequences(): number[] {
    return this.#unsorted().toSorted((left, right) => left - right)
  }

  /** Returns the sum of the hashes of all encoded answers. */
  hash(): HashValue {
    const sum = emptySum()
    const ring = this.#ring
    for (let at = 0; at < ring.length; at += STRIDE)
      if (ring[at] !== 0)
        addHash(sum, writtenHash(ring[at] ?? 0, ring[at + 1] ?? 0, ring[at + 2] ?? 0, ring[at + 3] ?? 0))
    for (const [sequence, stored] of this.#others) addHash(sum, storedAnswerHash(sequence, stored))
    return sum
  }

  clone(): AnswerWindow {
    const copy = new AnswerWindow()
    copy.#ring = this.#ring.slice()
    copy.#inRing = this.#inRing
    copy.#others = new Map(this.#others)
    copy.#othersBytes = this.#othersBytes
    return copy
  }

  #unsorted(): number[] {
    const sequences = [...this.#others.keys()]
    for (let at = 0; at < this.#ring.length; at += STRIDE) {
      const sequence = this.#ring[at] ?? 0
      if (sequence !== 0) sequences.push(sequence)
    }
    return sequences
  }

  #remove(sequence: number): void {
    const at = this.#offsetOf(sequence)
    if (at >= 0) {
      this.#ring[at] = 0
      this.#inRing -= 1
      return
    }
    const other = this.#others.size === 0 ? undefined : this.#others.get(sequence)
    if (other === undefined) return
    this.#othersBytes -= other.bytes
    this.#others.delete(sequence)
  }

  #written(at: number): ExecutedAnswer {
    const [epoch, version, t] = [this.#ring[at + 1] ?? 0, this.#ring[at + 2] ?? 0, this.#ring[at + 3] ?? 0]
    return { type: 'applied', position: { epoch, version, t }, result: { type: 'written', version } }
  }

  /** Returns the answer's offset in the ring, or -1 if the answer is not in the ring. */
  #offsetOf(sequence: number): number {
    if (this.#inRing === 0) return -1
    const at = this.#ringAt(sequence)
    return this.#ring[at] === sequence ? at : -1
  }

  /** Maps a sequence number to a ring offset. The bit mask works because the capacity is a power of two. */
  #ringAt(sequence: number): number {
    return (sequence & (this.#ring.length / STRIDE - 1)) * STRIDE
  }

  /**
   * Ensures that the ring has a free cell for `sequence`. Returns false if the answer must be stored as an object instead. Sequence numbers
   * can collide only while the ring is smaller than the session window. On a collision, the ring grows if it is at least a quarter full.
   */
  #ensureCapacity(sequence: number): boolean {
    if (this.#ring.length === 0)
      this.#ring = new Float64Array(
        STRIDE * 2 ** Math.ceil(Math.log2(Math.max(this.#expected, INITIAL_CAPACITY))),
      )
    for (;;) {
      const there = this.#ring[this.#ringAt(sequence)]
      if (there === 0) return true
      if (there === sequence) failInvariant(`sequence ${sequence} executed twice`)
      if (this.#inRing * STRIDE * 4 < this.#ring.length) return false
      this.#grow()
    }
  }

  #grow(): void {
    const before = this.#ring
    this.#ring = new Float64Array(before.length * 2)
    for (let from = 0; from < before.length; from += STRIDE) {
      const sequence = before[from] ?? 0
      if (sequence === 0) continue
      const to = this.#ringAt(sequence)
      for (let field = 0; field < STRIDE; field++) this.#ring[to + field] = before[from + field] ?? 0
    }
  }
}

const noRing = new Float64Array(0)
