// Waits until a cluster is ready, meaning that every shard has a leader that serves reads.
import type { ShardMap } from '@quorate/client'
import { type CallOptions, type ListedNode, listNodes } from '@quorate/inspection'
import { messageOf } from '@quorate/runtime'
import { setTimeout as sleep } from 'node:timers/promises'
import type { ConnectAccess, CliContext } from '../context.ts'
import { META_GROUP, QuorateError, unservedGroups } from '@quorate/protocol'
import { showProgress } from '../terminal/progress.ts'
import type { DevNodes } from './nodes.ts'
import type { PlannedNode } from './plan.ts'

const pollMs = 100
const attemptTimeoutMs = 1000
/** Forming a cluster normally takes about a second. If it takes this long, log the reason for the delay. */
const logIntervalMs = 10_000

/** Resolves with true once the cluster is ready, or with false if `signal` is aborted. */
export async function waitUntilServed(
  context: CliContext,
  own: Pick<DevNodes, 'members'>,
  signal: AbortSignal,
  access: ConnectAccess,
): Promise<boolean> {
  const call = { timeout: attemptTimeoutMs, signal, ...access }
  let missing: string | null = 'waiting for the nodes'
  const progress = showProgress(context, () => `starting: ${missing}`)
  let nextLogAt = performance.now() + logIntervalMs
  try {
    while (!signal.aborted) {
      missing = await readinessBlocker(context, own.members, call)
      if (missing === null) return true
      // A terminal needs no log line, because it already shows the progress line.
      if (performance.now() >= nextLogAt && !context.screen.errIsTerminal) {
        context.err(`still waiting: ${missing}\n`)
        nextLogAt = performance.now() + logIntervalMs
      }
      await sleep(pollMs, undefined, { signal }).catch(() => undefined)
    }
    return false
  } finally {
    progress.end()
  }
}

/** Returns why the cluster is not ready, or null if the nodes of `dev` have joined and every group is available. */
async function readinessBlocker(
  context: CliContext,
  own: readonly PlannedNode[],
  call: CallOptions & ConnectAccess,
): Promise<string | null> {
  try {
    const addresses = own.map(({ clientAddress }) => clientAddress)
    const { nodes, map } = await fetchState(context, addresses, call)
    const joining = own.find(({ id }) => nodes.every((node) => node.id !== id))
    const absent = nodes.filter(({ state }) => state !== 'serving')
    const states = absent.map(({ id, state }) => `${id} is ${state}`)
    if (joining !== undefined) return [`${joining.id} has not joined yet`, ...states].join(', ')
    if (absent.some(({ id }) => own.some((node) => node.id === id))) return states.join(', ')
    // The bootstrap node creates the shards only after all nodes have joined.
    if (map.groups.every(({ group }) => group === META_GROUP)) return 'the shards are being created'
    const unserved = unservedGroups(nodes, map)
    return unserved.length === 0 ? null : [`no leader for shard ${unserved.join(', ')}`, ...states].join('; ')
  } catch (error) {
    if (error instanceof QuorateError && error.code === 'CANNOT_CONNECT') return 'no node is reachable yet'
    return messageOf(error)
  }
}

interface ObservedState {
  readonly nodes: readonly ListedNode[]
  /** Provides the group ids, which are no longer consecutive once shards have been retired. */
  readonly map: ShardMap
}

async function fetchState(
  context: CliContext,
  addresses: readonly string[],
  call: CallOptions & ConnectAccess,
): Promise<ObservedState> {
  const cache = await context.connect(addresses, call)
  try {
    const nodes = listNodes(await cache.status(call))
    return { nodes, map: cache.shardMap() }
  } finally {
    await cache.close()
  }
}
