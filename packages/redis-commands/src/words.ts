// Converts the names of commands and options to strings. Clients repeat the same few words, and comparing one with its last conversion takes a
// tenth of the time of converting it.

/** Longer arguments are converted each time. */
const WORD_BYTES_MAX = 20
const CACHED_WORDS = 512

/** Keeps the last word for each hash. */
class WordCache {
  readonly #convert: (spelling: string) => string
  readonly #words = Array.from({ length: CACHED_WORDS }, () => ({ spelling: '', converted: '' }))

  constructor(convert: (spelling: string) => string) {
    this.#convert = convert
  }

  of(bytes: Buffer): string {
    if (bytes.length > WORD_BYTES_MAX) return this.#convert(bytes.toString('latin1'))
    let hash = 0
    for (let at = 0; at < bytes.length; at += 1) hash = (31 * hash + (bytes[at] ?? 0)) % CACHED_WORDS
    const known = this.#words[hash]
    if (known !== undefined && isSpelled(bytes, known.spelling)) return known.converted
    const spelling = bytes.toString('latin1')
    const converted = this.#convert(spelling)
    this.#words[hash] = { spelling, converted }
    return converted
  }
}

function isSpelled(bytes: Buffer, spelling: string): boolean {
  if (bytes.length !== spelling.length) return false
  for (let at = 0; at < bytes.length; at += 1) if (bytes[at] !== spelling.charCodeAt(at)) return false
  return true
}

const lowerCase = new WordCache((spelling) => spelling.toLowerCase())
const upperCase = new WordCache((spelling) => spelling.toUpperCase())

/** Each byte becomes one character. */
export const lowerCaseOf = (word: Buffer): string => lowerCase.of(word)
export const upperCaseOf = (word: Buffer): string => upperCase.of(word)
