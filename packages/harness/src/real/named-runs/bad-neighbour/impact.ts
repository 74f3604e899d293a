// Computes from the history of well-behaved clients what another client has done to them, and when that ended.
import type { Operation } from '../../../shared/history/history.ts'
import { percentile } from '../../trial/percentile.ts'

type TimedOperation = Pick<Operation, 'process' | 'type' | 'callMs' | 'returnMs'>

/** Latency must stay ordinary for this long, because a node that works off a backlog also answers quickly now and then. */
export const ORDINARY_FOR_MS = 2_000
/** Syncs and garbage collections take up to this long on a machine that all nodes share. */
const ORDINARY_MS_MIN = 100
/** One checkpoint during the short baseline must not make every latency ordinary. */
const ORDINARY_MS_MAX = 200
const ORDINARY_TIMES_P99 = 2

const latencyOf = ({ type, callMs, returnMs }: TimedOperation): number =>
  type === 'ok' && returnMs !== null ? returnMs - callMs : Infinity

/** Returns the 99th percentile of the operations that succeeded. */
export const p99Of = (history: readonly TimedOperation[]): number =>
  percentile(history.map(latencyOf).filter(Number.isFinite), 0.99)

/** Returns the longest latency that counts as ordinary. */
export const ordinaryMsOf = (baseline: readonly TimedOperation[]): number =>
  Math.max(ORDINARY_MS_MIN, Math.min(ORDINARY_MS_MAX, ORDINARY_TIMES_P99 * p99Of(baseline)))

/**
 * Returns how long after `endMs` the latency of all processes became ordinary, or null if the history does not show that yet. Each process
 * has one operation in flight, which is not in the history and may be slow.
 */
export function recoveryMsOf(
  history: readonly TimedOperation[],
  endMs: number,
  ordinaryMs: number,
): number | null {
  const latest = new Map<string, TimedOperation>()
  const slow: { readonly fromMs: number; readonly toMs: number }[] = []
  for (const operation of history) {
    const previous = latest.get(operation.process)
    latest.set(operation.process, operation)
    // An operation with an unknown outcome has no time of return, but it ended before the next one began.
    if (previous !== undefined && latencyOf(previous) > ordinaryMs)
      slow.push({ fromMs: previous.callMs, toMs: previous.returnMs ?? operation.callMs })
  }
  let recoveredAtMs = endMs
  for (const { fromMs, toMs } of slow.toSorted((a, b) => a.fromMs - b.fromMs))
    if (fromMs < recoveredAtMs + ORDINARY_FOR_MS) recoveredAtMs = Math.max(recoveredAtMs, toMs)
  const isShown = [...latest.values()].every(({ callMs }) => callMs >= recoveredAtMs + ORDINARY_FOR_MS)
  return latest.size > 0 && isShown ? recoveredAtMs - endMs : null
}
