// Judges the workload `whole-commands`: the plain Redis port shows and leaves no part of a command, and keeps the order of a pipeline.
//
// Each check looks at one read of several keys, or at one round whose keys no other round uses. None needs a search.
import type { Operation } from '../history/history.ts'
import { type Violation, violationsOf } from './violation.ts'

const violation = violationsOf('whole-commands')

/**
 * How a write ended for its client:
 * - `done`: it was acknowledged.
 * - `refused`: its error says that nothing was done.
 * - `failed`: it got another error, so it may still take effect.
 * - `lost`: the connection closed before its reply, so it may still take effect.
 */
export type WriteEnd = 'done' | 'refused' | 'failed' | 'lost'

/** As in Redis, a pipeline goes on after an error, so only a write without one must precede the later commands. */
const precedesLaterCommands = (end: WriteEnd): boolean => end === 'done' || end === 'lost'

const isInDoubt = (end: WriteEnd): boolean => end === 'failed' || end === 'lost'

/** Checks one read of a group of accounts. Every command keeps their sum at 0, and a missing account counts as 0. */
export function checkAudit(read: Operation, balances: readonly number[]): Violation[] {
  const sum = balances.reduce((total, balance) => total + balance, 0)
  if (sum === 0) return []
  return [violation(`half of a command: ${read.process} saw ${read.key} add up to ${sum}`, read)]
}

/** A read of the flag, followed by a read of the data. */
export interface PipelineView {
  readonly read: Operation
  readonly hasFlag: boolean
  readonly hasData: boolean
}

/** One pipeline that writes data and then a flag, and what readers saw meanwhile and afterwards. */
export interface PipelineRound {
  /** The ends of the commands before the flag. */
  readonly data: readonly WriteEnd[]
  readonly views: readonly PipelineView[]
}

export function checkPipeline({ data, views }: PipelineRound): Violation[] {
  const early = views.find(({ hasFlag, hasData }) => hasFlag && !hasData)
  if (early === undefined || !data.every(precedesLaterCommands)) return []
  return [violation(`a reordered pipeline: ${early.read.key} was set before its data`, early.read)]
}

/** One `MGET` of the keys that a flush must delete, and of the marker that is written after the flush. */
export interface FlushView {
  readonly read: Operation
  readonly keysLeft: number
  readonly hasMarker: boolean
}

/** A flush of a database that has `keys` acknowledged keys, followed by the write of a marker. */
export interface FlushRound {
  readonly keys: number
  /** True if the flush and the marker are in one `MULTI`. */
  readonly isTransaction: boolean
  readonly flush: WriteEnd
  readonly marker: WriteEnd
  /** The reads that overlapped the writes. */
  readonly views: readonly FlushView[]
  /** The read that began after both writes had ended, or null if it failed. */
  readonly last: FlushView | null
}

/** Checks the rounds of one database in their order, because a flush with an unknown outcome may land in a later round. */
export class FlushChecker {
  /** The number of rounds that lost keys to what may have been such a late flush. */
  excused = 0
  /** The number of rounds that late flushes can still explain. Each lands at most once. */
  #lateFlushes = 0

  check(round: FlushRound): Violation[] {
    const found = [...partialFlushIn(round), ...survivorsIn(round)]
    const losses = lossesIn(round)
    if (losses.length > 0 && this.#lateFlushes > 0) {
      this.#lateFlushes -= 1
      this.excused += 1
    } else found.push(...losses)
    if (isInDoubt(round.flush) && round.last?.keysLeft !== 0) this.#lateFlushes += 1
    return found
  }
}

const viewsOf = ({ views, last }: FlushRound): readonly FlushView[] =>
  last === null ? views : [...views, last]

function partialFlushIn(round: FlushRound): Violation[] {
  const view = viewsOf(round).find(({ keysLeft }) => keysLeft > 0 && keysLeft < round.keys)
  if (view === undefined) return []
  return [violation(`half of a flush: ${view.keysLeft} of ${round.keys} keys were left`, view.read)]
}

/** Finds keys that the flush should have deleted by the time of a read. */
function survivorsIn(round: FlushRound): Violation[] {
  const { isTransaction, flush, last } = round
  if (flush === 'done' && last !== null && last.keysLeft > 0)
    return [violation(`half of a flush: ${last.keysLeft} keys outlived its acknowledgement`, last.read)]
  const isOrdered = isTransaction || precedesLaterCommands(flush)
  const early = viewsOf(round).find(({ keysLeft, hasMarker }) => hasMarker && keysLeft > 0)
  if (!isOrdered || early === undefined) return []
  return [violation('a write after a flush was seen beside keys from before it', early.read)]
}

/** Finds keys that are missing although the round's own flush cannot have deleted them. */
function lossesIn(round: FlushRound): Violation[] {
  const { keys, isTransaction, flush, marker, last } = round
  if (marker === 'done' && !isInDoubt(flush) && last?.hasMarker === false)
    return [violation('a write straight after a flush is gone', last.read)]
  const views = viewsOf(round)
  const emptied = views.find(({ keysLeft }) => keysLeft < keys)
  if (flush === 'refused' && emptied !== undefined)
    return [violation('a flush deleted keys, but answered that nothing was done', emptied.read)]
  const unmarked = views.find(({ keysLeft, hasMarker }) => keysLeft === 0 && !hasMarker)
  if (isTransaction && unmarked !== undefined)
    return [violation('half of a command: the flush of a MULTI was seen without its write', unmarked.read)]
  return []
}
