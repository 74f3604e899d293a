// The light client reads ten times a second, like a health check or a low-traffic service. Every production cluster has such a client.
//
// A server may treat a client that is alone differently. Before a run alone that follows other clients, Quorate therefore gets 5.5 s of
// unmeasured load: release 0.3.0 treats a client as alone only 5 s after the last request of another.
import { eachOnce, keyName } from './keys.ts'
import { PacedLoad } from './paced-load.ts'
import type { Operation } from './tally.ts'
import type { Target } from './target.ts'

const PERIOD_MS = 100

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
