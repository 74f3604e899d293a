// Stand-ins for tests of shards and connections in which nobody watches.
import { expect } from 'vitest'
import type { ServedShard } from '../../src/server/service.ts'
import { Watches } from '../../src/shard/watch/watches.ts'

const unexpected = (): never => expect.fail('nobody watches')

export const noWatches: Watches = new Watches({
  now: () => 0,
  timers: { after: unexpected },
  turn: { at: unexpected },
  effort: undefined,
})

export const unwatched: ServedShard['watch'] = { join: unexpected, leave: unexpected, delivered: null }
