// Slows down the clocks and timers of the current process. A node that counts its calls is many times slower than usual, and pauses while
// V8 collects the counts. With the usual clock, ticks would outweigh the operations, and each pause could start an election.
import { syncBuiltinESMExports } from 'node:module'
import { performance } from 'node:perf_hooks'
import timers from 'node:timers'

const SLOWDOWN = 20

/** Must be called before other modules keep references to the clocks. Returns a function that starts the slowdown, without a jump. */
export function installSlowClock(): () => void {
  const [monotonicMs, wallMs, { setTimeout }] = [performance.now.bind(performance), Date.now, timers]
  let since: { readonly monotonicMs: number; readonly wallMs: number } | null = null
  performance.now = () => (since === null ? monotonicMs() : slowed(monotonicMs(), since.monotonicMs))
  Date.now = () => (since === null ? wallMs() : Math.floor(slowed(wallMs(), since.wallMs)))
  const slowTimeout = (callback: () => void, delayMs: number = 0, ...rest: []): NodeJS.Timeout =>
    setTimeout(callback, since === null ? delayMs : Math.min(delayMs * SLOWDOWN, 2 ** 31 - 1), ...rest)
  for (const owner of [globalThis, timers]) Object.assign(owner, { setTimeout: slowTimeout })
  syncBuiltinESMExports()
  return () => {
    since ??= { monotonicMs: monotonicMs(), wallMs: wallMs() }
  }
}

function slowed(nowMs: number, sinceMs: number): number {
  return sinceMs + (nowMs - sinceMs) / SLOWDOWN
}
