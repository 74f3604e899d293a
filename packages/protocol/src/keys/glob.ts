// Redis glob patterns for keys and channels: `*`, `?`, `[abc]`, `[^a-z]`, and `\` to escape a special character.

/** A literal byte, a bitmap of allowed bytes, or null for `*` (zero or more arbitrary bytes). */
type GlobToken = number | Uint8Array | null

const SET_BYTES = 32
const anyByte = new Uint8Array(SET_BYTES).fill(0xff)

export class Glob {
  readonly #tokens: GlobToken[] = []
  /** The length of the shortest possible match, in bytes. */
  readonly #minLength: number

  constructor(pattern: Uint8Array) {
    const tokens = this.#tokens
    const found = Buffer.from(pattern)
      .toString('latin1')
      .matchAll(/\\([^])|\[(\^?)((?:\\[^]|[^\]\\])*)\]?|([^])/g)
    for (const [, literal, not, set, one] of found) {
      if (set !== undefined) tokens.push(setOf(set, not === '^'))
      else if (one !== '*') tokens.push(one === '?' ? anyByte : byteOf(literal ?? one))
      // Consecutive stars collapse into a single token.
      else if (tokens.at(-1) !== null) tokens.push(null)
    }
    this.#minLength = tokens.filter((token) => token !== null).length
  }

  /** The prefix that every match must start with. */
  get literalPrefix(): Uint8Array {
    const end = this.#tokens.findIndex((token) => typeof token !== 'number')
    return Uint8Array.from(this.#tokens.slice(0, end === -1 ? undefined : end), Number)
  }

  /**
   * Backtracks only to the most recent star, because letting an earlier star consume more bytes cannot change the result. Matching is
   * therefore at worst quadratic in the length of the text, never exponential.
   */
  matches(text: Uint8Array): boolean {
    return this.matchesWithin(text, Infinity) === true
  }

  /** Like `matches` for text[from..end), but gives up and returns null once it has examined `stepsMax` bytes again. */
  matchesWithin(text: Uint8Array, stepsMax: number, from = 0, end: number = text.length): boolean | null {
    let stepsLeft = stepsMax
    if (end - from < this.#minLength) return false
    const tokens = this.#tokens
    let at = from
    let next = 0
    let star = -1
    let taken = 0
    while (at < end) {
      const token = tokens[next]
      if (token === null) {
        star = next
        taken = at
        next += 1
      } else if (token !== undefined && matchesByte(token, text[at] ?? 0)) {
        at += 1
        next += 1
      } else if (star === -1) return false
      else {
        if ((stepsLeft -= at - taken) < 0) return null
        taken += 1
        at = taken
        next = star + 1
      }
    }
    return next === tokens.length || (tokens[next] === null && next + 1 === tokens.length)
  }
}

const matchesByte = (token: number | Uint8Array, byte: number): boolean =>
  typeof token === 'number' ? token === byte : ((token[byte >> 3] ?? 0) & (1 << (byte & 7))) !== 0

const byteOf = (character = ''): number => character.charCodeAt(0)

function setOf(members: string, isNegated: boolean): Uint8Array {
  const set = new Uint8Array(SET_BYTES)
  for (const [, a, b, c, d] of members.matchAll(/(?:\\([^])|([^]))(?:-(?:\\([^])|([^])))?/g)) {
    const [one, other] = [byteOf(a ?? b), byteOf(c ?? d ?? a ?? b)]
    for (let byte = Math.min(one, other); byte <= Math.max(one, other); byte += 1)
      set[byte >> 3] = (set[byte >> 3] ?? 0) | (1 << (byte & 7))
  }
  return isNegated ? set.map((bits) => ~bits) : set
}
