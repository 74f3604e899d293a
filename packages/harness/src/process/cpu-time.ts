// The CPU time of other processes, from /proc.
import { readFileSync } from 'node:fs'

/** The places of `utime` and `stime` in proc(5), counted from the third field. */
const USER_TIME = 11
const KERNEL_TIME = 12
/** `USER_HZ` is 100 on every architecture that Node supports. */
const TICK_MS = 10

/**
 * Returns the CPU time that these processes have used together since their start.
 * @throws if one of them does not run, and where there is no /proc.
 */
export function cpuMsOf(pids: readonly number[]): number {
  return TICK_MS * pids.reduce((sum, pid) => sum + ticksOf(pid), 0)
}

function ticksOf(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
  // The second field is a name in brackets that may hold anything.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return Number(fields[USER_TIME]) + Number(fields[KERNEL_TIME])
}
