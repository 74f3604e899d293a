// Identifies the running kernel.
import { readFileSync } from 'node:fs'

/** Returns the random id that Linux generates at each boot, or null on other systems. All containers on a machine read the same id. */
export function machineBoot(): string | null {
  try {
    return readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()
  } catch {
    return null
  }
}
