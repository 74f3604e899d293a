// Decides what a batch does when a program reads a row that is not in memory (docs/internals/programs.md, "Rows on disk"). A guess needs
// one fetch for any number of keys, but a wrong guess repeats the whole program. A wait repeats only one command, but needs its own fetch.
//
// New keys, the common case, are guessed right. A command that waits is undone, the script is suspended in `redis.call`, the leader
// fetches the rows, and only that command runs again. After 3 restarts or 250 ms of work, a command waits for the pages of collections,
// which are hardly ever absent. After 12 restarts, 1 s of work or 32 MiB of fetched rows, it waits for every row.
//
// An undone command counts towards no limit, so a result does not depend on what is in memory. The exception is a command in a place
// where Lua cannot yield. It keeps guessing, and its program is given up after 64 restarts or 2 s of work. So is a program that has
// waited 32,768 times, or fetched 128 MiB. The programs of a batch share these limits, so a program runs once more alone before it is
// given up.
//
// Repeating the script for as long as fetches make progress would be simpler, but takes quadratic time while the shard's writes are held.
import { programLimits } from '@quorate/protocol'

export type MissPolicy = 'guess' | 'waitForPages' | 'wait'

/** What a batch has spent so far. */
export interface BatchEffort {
  /** How often a wrong guess has made the batch start over. */
  readonly restarts: number
  readonly waits: number
  readonly work: number
  readonly fetchedBytes: number
}

/** Three restarts take a single command from a head down to a leaf, while all programs of the batch share their fetches. */
const GUESSING = { restarts: 3, work: 250_000 }
/** Guesses of keys continue for longer, because most keys that a queue's script deletes or checks are indeed missing. */
const GUESSING_KEYS = { restarts: 12, work: 1_000_000, fetchedBytes: programLimits.readBytes }
/** A program is given up once its rows take more memory than this (128 MiB), with those that it fetched in vain. */
export const FETCHED_BYTES_MAX: number = 4 * programLimits.readBytes
/** Each existing key needs at most one wait. The rest is for missing keys, whose number is bounded only by a script's work. */
const WAITS_MAX = 2 * programLimits.keys
/** The shard's writes are held during a batch, so a script that cannot wait may not start over for ever. */
const RESTARTING = { restarts: 64, work: 2_000_000 }

export function missPolicyOf({ restarts, work, fetchedBytes }: BatchEffort): MissPolicy {
  if (
    restarts >= GUESSING_KEYS.restarts ||
    work > GUESSING_KEYS.work ||
    fetchedBytes > GUESSING_KEYS.fetchedBytes
  )
    return 'wait'
  return restarts >= GUESSING.restarts || work > GUESSING.work ? 'waitForPages' : 'guess'
}

export const mayWait = ({ waits, fetchedBytes }: BatchEffort): boolean =>
  waits < WAITS_MAX && fetchedBytes <= FETCHED_BYTES_MAX

/** A run that was allowed to wait can still guess wrong, because a script cannot yield inside a callback such as that of `table.sort`. */
export const givesUp = (lastPolicy: MissPolicy, effort: BatchEffort): boolean =>
  lastPolicy === 'wait' &&
  (effort.restarts >= RESTARTING.restarts || effort.work > RESTARTING.work || !mayWait(effort))
