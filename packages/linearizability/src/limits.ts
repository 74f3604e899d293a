// The bounds of the checker. Beyond a bound there is a typed error or the verdict `unknown`, never a guess.

/** A line of a history: one operation. A longer one is refused before it is kept. */
export const LINE_BYTES_MAX: number = 16 * 1024 * 1024
/** Bytes that are read from a file at a time. */
export const READ_CHUNK_BYTES: number = 1024 * 1024
/** The most distinct values, and distinct states of a model. Two of their numbers fit into one exact number, which is used as a key. */
export const IDS_MAX: number = 2 ** 26
/** 32-bit words of the search's memo (256 MiB). When it is full the verdict is `unknown`. */
export const MEMO_WORDS_MAX: number = 64 * 1024 * 1024
/** Model steps of one search, by default. */
export const SEARCH_STEPS = 200_000_000
/** Seconds for one key, by default. */
export const SEARCH_SECONDS = 60
/** Steps between two examines the clock, as a look costs more than a step. */
export const STEPS_PER_CLOCK_CHECK = 4_096
/** The step budget of brute force for confirming a minimised history: about a second. */
export const CONFIRM_STEPS = 10_000_000
/** The limits on checks and seconds for minimising a history. The search for the suspect gets the same limits again. */
export const SHRINK_CHECKS = 400
export const SHRINK_SECONDS = 10
/** The most operations that are tried as the one to blame. */
export const SUSPECTS_TRIED_MAX = 12
/** The most operations that a report draws for one key, and the most keys that it draws. */
export const DRAWN_OPERATIONS_MAX = 300
export const DRAWN_KEYS_MAX = 20
