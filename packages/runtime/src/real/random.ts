import { randomBytes } from 'node:crypto'
import type { Random } from '../random.ts'

/** Uses cryptographic randomness for identities (`bytes`), and `Math.random` for jitter (`next`). */
export function createRealRandom(): Random {
  return {
    next: () => Math.random(),
    bytes: (length) => new Uint8Array(randomBytes(length)),
  }
}
