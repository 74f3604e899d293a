// How much work a program may do on the main thread and in the worker (docs/internals/programs.md, "Limits"). Work is in estimated
// microseconds.
//
// Each script of a large program gets work in proportion to its data. An ordinary program counts its data too, and a script that exhausts
// its work ends it as `tooLarge` only if a large program would allow more. Work does not bound memory in a large program, so a command
// may hold about three million members, and a program may name four times its limit of keys, including missing and listed ones.
//
// A missing key costs only work, because a queue deletes five missing keys with each job. A program must have the same reply and effects
// at both sizes, so `XREAD` without `COUNT` returns as much in a large program as in an ordinary one.
//
// One budget decides which programs are large, for reads and writes alike, because a list of costly commands is never complete. It is no
// lower than heartbeats need, since a read in the worker holds its shard's writes, and waits for the large programs of other shards. It
// counts work and not changes, because a replica applies the 16,384 changes of an ordinary program in one turn.
//
// The sender asks for the budget, and drops it if the worker cannot take the program: on a node with little memory, a long turn is better
// than a call that always fails.
import { scriptLimits } from '@quorate/lua'
import { TooLarge } from './errors.ts'
import { limitError, programLimitError } from './limit-errors.ts'

/** What a program may do on a leader's main thread without a pause for heartbeats (docs/correctness.md, rule 20). */
export const mainThreadBudget = {
  /** The work of one command, or of a whole read-only program. Until V8 has optimised the code, it takes up to twice as long. */
  work: 65_000,
  /** A read-only program ends at its first yield after this much work. It is lower because Lua takes up to three times its estimate. */
  readWork: 30_000,
} as const

export const exceedsMainThreadBudget = (): TooLarge =>
  new TooLarge(
    limitError('command_work', "ERR the call is too large for its node's main thread; nothing was done"),
  )

/** A read that could have paused before its current command may fit the port, where it neither holds writes nor waits for the worker. */
export const readExceedsMainThreadBudget = (earlierWork: number): TooLarge =>
  earlierWork < scriptLimits.sliceWork
    ? exceedsMainThreadBudget()
    : new TooLarge(programLimitError('read_only_work', mainThreadBudget.readWork / 1_000))

/** Decoding this many bytes of a body counts as a microsecond of work. */
export const BODY_BYTES_PER_WORK = 128

/** About 30 s. The shard's writes wait meanwhile, and the program's deadline is 60 s. */
export const LARGE_WORK_MAX = 30_000_000
/** A small member takes some 20 bytes, and a script that calls a command for it some 40 microseconds. */
const WORK_PER_BYTE = 2
/** With less data than this (256 KiB), a script that uses up the ordinary limit is taken for an endless loop. */
const LITTLE_BYTES = 262_144
/** An argument counts as this many bytes more than its length. */
const ARGUMENT_BYTES = 16

export function argumentBytesOf(argv: readonly Buffer[]): number {
  let bytes = 0
  for (const { length } of argv) bytes += length + ARGUMENT_BYTES
  return bytes
}

/** Returns the work that one script may do. `touchedBytes` is the size of the program's arguments, and of the entries that it has read or written. */
export const largeWorkLimit = (touchedBytes: number): number =>
  touchedBytes < LITTLE_BYTES ? scriptLimits.work : scriptLimits.work + WORK_PER_BYTE * touchedBytes
