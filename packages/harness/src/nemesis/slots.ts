// Slots move from one shard to another and back, while other faults go on.
import type { Cache } from '@quorate/client'
import { connectCache, unlessRefused } from './cluster-admin.ts'
import type { RealContext, Nemesis } from './nemesis.ts'
import { waitFor } from './wait-for.ts'

/** Under other faults a move may have to begin anew several times. */
const MOVED_TIMEOUT_MS = 180_000
/** With the default, a second, a busy machine would undo each move, and the next one waits ever longer. */
const PAUSE_MS_MAX = 10_000

interface Move {
  readonly from: number
  readonly to: number
  /** Half of what the first shard had, ascending. */
  readonly slots: readonly number[]
}

export const slots: Nemesis = {
  name: 'slots',
  about: 'half of the slots of a shard move to another one, and back',
  needs: ['quorate'],
  lastsMs: [3_000, 10_000],
  strike: async (context) => {
    const cache = await connectCache(context)
    const move = cache === null ? null : await begin(cache, context)
    if (cache === null || move === null) {
      await cache?.close()
      return null
    }
    const { from, to, slots: moved } = move
    return {
      what: `${moved.length} slots move from shard ${from} to shard ${to}`,
      machines: [],
      proof: () =>
        waitFor(async () => {
          // A client that asks for nothing hears nothing either, once all its nodes were killed.
          await cache.health()
          const arrived = moved.filter((slot) => cache.shardMap().slots[slot] === to).length
          return arrived > 0 ? `${arrived} of ${moved.length} slots moved` : null
        }, MOVED_TIMEOUT_MS),
      heal: async () => {
        const ordered = await waitFor(
          () => order(cache, { from: to, to: from, slots: moved }),
          MOVED_TIMEOUT_MS,
        )
        await cache.close()
        if (ordered === null) throw new Error('the slots could not be ordered back')
      },
    }
  },
}

async function begin(cache: Cache, { random }: RealContext): Promise<Move | null> {
  const map = cache.shardMap()
  const shards = map.groups.map(({ group }) => group).filter((group) => group > 0)
  const from = shards[Math.floor(random.next() * shards.length)] ?? 0
  const others = shards.filter((shard) => shard !== from)
  const to = others[Math.floor(random.next() * others.length)]
  const owned = [...map.slots.keys()].filter((slot) => map.slots[slot] === from)
  if (to === undefined || owned.length < 2) return null
  const move = { from, to, slots: owned.slice(0, owned.length / 2) }
  return (await order(cache, move)) === null ? null : move
}

/** Resolves with null if the cluster refused the order, or cannot take it now. */
const order = (cache: Cache, { to, slots: moved }: Move): Promise<object | null> =>
  cache.admin
    .apply({ shards: { do: 'move', to, slots: moved }, maxPauseMs: PAUSE_MS_MAX })
    .catch(unlessRefused)
