// Nodes are emptied and filled again: the members of every shard change, and leaders move, while other faults go on.
import type { Cache, NodeView } from '@quorate/client'
import { QuorateError } from '@quorate/protocol'
import { connectCache, unlessRefused } from './cluster-admin.ts'
import type { RealContext, Nemesis } from './nemesis.ts'
import { waitFor } from './wait-for.ts'

/** With three copies of everything, one more node is needed that a copy can move to. */
const NODES_MIN = 4
/** Copies that other faults have destroyed are replaced first, one after the other, and each may have to begin anew. */
const MOVED_TIMEOUT_MS = 180_000

export const members: Nemesis = {
  name: 'members',
  about: 'a node is emptied, and filled again: replicas and leaders move',
  needs: ['quorate'],
  nodesMin: NODES_MIN,
  lastsMs: [3_000, 10_000],
  obstacle: ({ machines }) => (machines.length < NODES_MIN ? `it needs ${NODES_MIN} machines` : null),
  strike: async (context) => {
    const cache = await connectCache(context)
    const node = cache === null ? null : await drainOne(cache, context)
    if (cache === null || node === null) {
      await cache?.close()
      return null
    }
    const { name, replicas } = node
    return {
      what: `${name} is emptied`,
      machines: [name],
      proof: () =>
        waitFor(async () => {
          const left = (await nodesOf(cache)).find((one) => one.name === name)?.replicas ?? replicas
          return left < replicas ? `${replicas - left} of ${replicas} replicas moved` : null
        }, MOVED_TIMEOUT_MS),
      heal: async () => {
        const undrained = await waitFor(
          () => cache.admin.undrain(name).catch(unlessRefused),
          MOVED_TIMEOUT_MS,
        )
        await cache.close()
        if (undrained === null) throw new Error(`${name} could not be let in again`)
      },
    }
  },
}

/** Resolves with the node as it was before; null if nothing was changed. */
async function drainOne(cache: Cache, { random }: RealContext): Promise<NodeView | null> {
  const nodes = await nodesOf(cache)
  // An earlier one may still be on its way.
  if (nodes.some(({ drained }) => drained)) return null
  const hosts = nodes.filter(({ replicas }) => replicas > 0)
  const node = hosts[Math.floor(random.next() * hosts.length)]
  if (node === undefined) return null
  const isOrdered = await order(() => cache.admin.drain(node.name), MOVED_TIMEOUT_MS)
  return isOrdered ? node : null
}

/**
 * Resolves with true once the order is taken, with false if it certainly changed nothing. If its outcome is unknown, it is given again: the
 * order itself may be lost with the node that heard it, and the proof would wait for nothing.
 */
export async function order(give: () => Promise<unknown>, timeoutMs: number): Promise<boolean> {
  let mayBeTaken = false
  const isTaken = await waitFor(async () => {
    try {
      await give()
      return true
    } catch (error) {
      unlessRefused(error)
      mayBeTaken ||= !(error instanceof QuorateError && error.outcome === 'not-done')
      return mayBeTaken ? null : false
    }
  }, timeoutMs)
  return isTaken ?? true
}

const nodesOf = (cache: Cache): Promise<readonly NodeView[]> =>
  cache.admin.view().then(
    ({ nodes }) => nodes,
    (error: unknown) => unlessRefused(error) ?? [],
  )
