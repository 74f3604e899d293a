// The CPU time of other processes, from /proc.
import { readFileSync } from 'node:fs'

/** `USER_HZ` is 100 on every architecture that Node supports. */
export const TICK_MS = 10

/** Sums `utime` and `stime` of proc(5), which follow the name of the program in brackets. */
export function cpuTicks(pids: readonly number[]): number {
  return pids
    .flatMap((pid) => readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ').slice(11, 13))
    .reduce((sum: number, ticks) => sum + Number(ticks), 0)
}
