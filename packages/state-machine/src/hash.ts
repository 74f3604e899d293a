/**
 * A non-cryptographic hash for comparing replicas: two independent 32-bit lanes of MurmurHash3 (Appleby, public domain). Hashes are
 * combined by addition, so the result does not depend on the order in which the state was built (rule 21).
 */
export interface HashValue {
  readonly low: number
  readonly high: number
}

/** Seeds of the two lanes. Replicas must agree on them. */
export const laneSeeds = { low: 0x9747b28c, high: 0x3c6ef372 } as const

/** A sum of hashes. The order of additions and subtractions makes no difference. */
export interface HashSum {
  low: number
  high: number
}

export function emptySum(): HashSum {
  return { low: 0, high: 0 }
}

export function addHash(sum: HashSum, hash: HashValue): void {
  sum.low = (sum.low + hash.low) >>> 0
  sum.high = (sum.high + hash.high) >>> 0
}

export function subtractHash(sum: HashSum, hash: HashValue): void {
  sum.low = (sum.low - hash.low) >>> 0
  sum.high = (sum.high - hash.high) >>> 0
}

/** Adds bytes to one lane, continuing from `hash`. */
export function hashBytes(hash: number, bytes: Uint8Array): number {
  const words = bytes.length >>> 2
  let lane = hash
  for (let word = 0; word < words; word++) {
    const at = word << 2
    lane = mixWord(
      lane,
      (bytes[at] ?? 0) |
        ((bytes[at + 1] ?? 0) << 8) |
        ((bytes[at + 2] ?? 0) << 16) |
        ((bytes[at + 3] ?? 0) << 24),
    )
  }
  let tail = 0
  for (let at = bytes.length - 1; at >= words << 2; at--) tail = (tail << 8) | (bytes[at] ?? 0)
  // Mix in the length, so that the inputs [1] and [1, 0] hash differently.
  return mixWord(mixWord(lane, tail), bytes.length)
}

/** The running state of both hash lanes. Callers on hot paths reuse the object. */
export interface HashLanes {
  low: number
  high: number
}

/** From this length on, reading whole words saves more than a DataView costs. */
const VIEWED_BYTES_MIN = 256

/** Adds bytes to both lanes in one pass. Equivalent to calling `hashBytes` on each lane. */
export function hashBytesInto(lanes: HashLanes, bytes: Uint8Array): void {
  const { length } = bytes
  if (length < VIEWED_BYTES_MIN) return hashRangeInto(lanes, bytes, 0, length)
  const view = new DataView(bytes.buffer, bytes.byteOffset, length)
  const aligned = length & ~3
  mixWords(lanes, view, aligned)
  let tail = 0
  for (let at = length - 1; at >= aligned; at--) tail = (tail << 8) | view.getUint8(at)
  lanes.low = mixWord(mixWord(lanes.low, tail), length)
  lanes.high = mixWord(mixWord(lanes.high, tail), length)
}

/** Like `hashBytesInto`, but for bytes[at..at + length). */
export function hashRangeInto(lanes: HashLanes, bytes: Uint8Array, at: number, length: number): void {
  let { low, high } = lanes
  const end = at + length
  const aligned = at + (length & ~3)
  for (let from = at; from < aligned; from += 4) {
    const word = scramble(
      (bytes[from] ?? 0) |
        ((bytes[from + 1] ?? 0) << 8) |
        ((bytes[from + 2] ?? 0) << 16) |
        ((bytes[from + 3] ?? 0) << 24),
    )
    low = mix(low, word)
    high = mix(high, word)
  }
  let tail = 0
  for (let from = end - 1; from >= aligned; from--) tail = (tail << 8) | (bytes[from] ?? 0)
  const [last, size] = [scramble(tail), scramble(length)]
  lanes.low = mix(mix(low, last), size)
  lanes.high = mix(mix(high, last), size)
}

/** Like `hashRangeInto`, but also copies the bytes in the same pass. */
export function copyAndHashInto(
  lanes: HashLanes,
  from: DataView,
  fromAt: number,
  length: number,
  to: DataView,
  toAt: number,
): void {
  const aligned = length & ~3
  // With `| 0`, V8 checks these numbers once instead of for every word.
  const end = (fromAt + aligned) | 0
  const distance = (toAt - fromAt) | 0
  let low = lanes.low | 0
  let high = lanes.high | 0
  for (let at = fromAt | 0; at < end; at = (at + 4) | 0) {
    const bytes = from.getInt32(at, true)
    to.setInt32((at + distance) | 0, bytes, true)
    // `scramble` and `mix` are written out, because V8 calls them for every word once a caller has used up its budget for inlining.
    const product = Math.imul(bytes, 0xcc9e2d51)
    const word = Math.imul((product << 15) | (product >>> 17), 0x1b873593)
    low ^= word
    high ^= word
    low = (Math.imul((low << 13) | (low >>> 19), 5) + 0xe6546b64) | 0
    high = (Math.imul((high << 13) | (high >>> 19), 5) + 0xe6546b64) | 0
  }
  let tail = 0
  for (let at = length - 1; at >= aligned; at--) {
    const byte = from.getUint8(fromAt + at)
    to.setUint8(toAt + at, byte)
    tail = (tail << 8) | byte
  }
  const last = scramble(tail)
  const size = scramble(length)
  lanes.low = mix(mix(low, last), size)
  lanes.high = mix(mix(high, last), size)
}

/** Inside `hashBytesInto`, where the DataView is created, V8 compiles this loop to code that takes over twice as long. */
function mixWords(lanes: HashLanes, view: DataView, length: number): void {
  const end = length | 0
  let low = lanes.low | 0
  let high = lanes.high | 0
  for (let at = 0; at < end; at += 4) {
    const word = scramble(view.getInt32(at, true))
    low = mix(low, word)
    high = mix(high, word)
  }
  lanes.low = low
  lanes.high = high
}

/** Adds a safe integer to both lanes. */
export function hashNumberInto(lanes: HashLanes, value: number): void {
  const lowWord = scramble(value >>> 0)
  const highWord = scramble(Math.floor(value / 0x1_0000_0000) | 0)
  lanes.low = mix(mix(lanes.low, lowWord), highWord)
  lanes.high = mix(mix(lanes.high, lowWord), highWord)
}

/** Adds a safe integer to one lane, continuing from `hash`. */
export function hashNumber(hash: number, value: number): number {
  return mixWord(mixWord(hash, value >>> 0), Math.floor(value / 0x1_0000_0000) | 0)
}

/** Finalizes a lane, so that every input bit affects every output bit. */
export function finishHash(hash: number): number {
  let lane = hash
  lane = Math.imul(lane ^ (lane >>> 16), 0x85ebca6b)
  lane = Math.imul(lane ^ (lane >>> 13), 0xc2b2ae35)
  return (lane ^ (lane >>> 16)) >>> 0
}

export function hashOf(numbers: readonly number[], bytes: readonly Uint8Array[]): HashValue {
  return { low: laneOf(laneSeeds.low, numbers, bytes), high: laneOf(laneSeeds.high, numbers, bytes) }
}

function laneOf(seed: number, numbers: readonly number[], bytes: readonly Uint8Array[]): number {
  let lane: number = seed
  for (const number of numbers) lane = hashNumber(lane, number)
  for (const run of bytes) lane = hashBytes(lane, run)
  return finishHash(lane)
}

/** Returns 16 hex digits. */
export function hashToHex(hash: HashValue): string {
  return hash.high.toString(16).padStart(8, '0') + hash.low.toString(16).padStart(8, '0')
}

// These three are constants, because V8 checks for every word whether a module's function declaration has been reassigned.
const mixWord = (hash: number, word: number): number => mix(hash, scramble(word))

/** The first step of mixing in a word. The result is the same for both lanes. */
const scramble = (word: number): number => {
  const product = Math.imul(word, 0xcc9e2d51)
  return Math.imul((product << 15) | (product >>> 17), 0x1b873593)
}

const mix = (hash: number, word: number): number => {
  const lane = hash ^ word
  return (Math.imul((lane << 13) | (lane >>> 19), 5) + 0xe6546b64) | 0
}
