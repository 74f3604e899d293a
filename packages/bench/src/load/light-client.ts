// The light client reads ten times a second, like a health check or a low-traffic service. Every production cluster has such a client.
import { eachOnce, keyName } from './keys.ts'
import { PacedLoad } from './paced-load.ts'
import type { Operation } from './tally.ts'
import type { Target } from './target.ts'

const PERIOD_MS = 100
/** A run without other clients waits this long, so that the nodes no longer count the clients of an earlier load as active. */
export const ALONE_AFTER_MS = 5_500

/** `target` must have its own connection. The reads cycle through all keys, so that they reach every shard. */
export function startLightClient(target: Target, keys: number): PacedLoad {
  let started = 0
  const read: Operation = () =>
    new Promise((resolve, failed) => {
      const nextKey = eachOnce([keyName(started++ % keys)])
      const completed = (): void => resolve('hit')
      target({ kind: 'read', outstanding: 1, valueBytes: 0, nextKey, completed, failed }).catch(failed)
    })
  return new PacedLoad(read, { nextGapMs: () => PERIOD_MS, inFlightMax: 1 })
}
