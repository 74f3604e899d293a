import { readFileSync } from 'node:fs'

/** Returns how many files and sockets this process may have open, or Infinity if the system has no limit or does not report it. */
export function openFilesMax(): number {
  let limits: string
  try {
    limits = readFileSync('/proc/self/limits', 'utf8')
  } catch {
    return Infinity
  }
  return Number(/^Max open files +(\d+)/m.exec(limits)?.[1] ?? Infinity)
}
