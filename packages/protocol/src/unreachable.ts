// An exhaustiveness check for union types.
import assert from 'node:assert/strict'

/** Call this in the `default` branch of an exhaustive `switch`. Reaching it at runtime is a bug. */
export function unreachable(value: never): never {
  assert.fail(`unreachable: unexpected value ${JSON.stringify(value)}`)
}
