// The checker's limits. Exceeding one gives a typed error or the verdict `unknown`, never a guess.

/** The maximum size of a history line. Longer lines are rejected, not stored. */
export const LINE_BYTES_MAX: number = 16 * 1024 * 1024
/** Bytes that are read from a file at a time. */
export const READ_CHUNK_BYTES: number = 1024 * 1024
/** The maximum number of distinct values, and of model states. It lets two ids be packed into one safe integer, for use as a map key. */
export const IDS_MAX: number = 2 ** 26
/** The search memo's capacity in 32-bit words (256 MiB). A full memo gives the verdict `unknown`. */
export const MEMO_WORDS_MAX: number = 64 * 1024 * 1024
/** The default step limit of one search. */
export const SEARCH_STEPS = 200_000_000
/** The default time limit per key. */
export const SEARCH_SECONDS = 60
/** The number of steps between clock reads, since a read costs more than a step. */
export const STEPS_PER_CLOCK_CHECK = 4_096
/** The step limit for confirming a minimised history by brute force. This many steps take about a second. */
export const CONFIRM_STEPS = 10_000_000
/** The budget, in checks and seconds, for minimising an illegal history. Finding the operation to blame gets the same budget. */
export const SHRINK_CHECKS = 400
export const SHRINK_SECONDS = 10
/** The maximum number of operations tested as the cause of a violation. */
export const SUSPECTS_TRIED_MAX = 12
/** The maximum number of operations per key, and of keys, that a report draws. */
export const DRAWN_OPERATIONS_MAX = 300
export const DRAWN_KEYS_MAX = 20
