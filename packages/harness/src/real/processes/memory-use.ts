// Reads the memory usage of other processes from /proc.
import { readFileSync } from 'node:fs'

/** Returns `RssAnon` (see proc(5)): the resident memory, excluding file-backed pages, which the system can reclaim. */
export function anonymousBytes(pid: number | null): number {
  return Number(/^RssAnon:\s*(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))?.[1]) * 1_024
}

/** Returns `VmHWM`: the highest resident memory since the process started. */
export function peakResidentBytes(pid: number | null): number {
  return Number(/^VmHWM:\s*(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))?.[1]) * 1_024
}
