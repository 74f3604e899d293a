// Identifies the running kernel.
import { readFileSync } from 'node:fs'

/** Returns the id that Linux draws at each boot; null on other systems. All containers of a machine read the same id. */
export function machineBoot(): string | null {
  try {
    return readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()
  } catch {
    return null
  }
}
