// The readiness check of a new node. A rolling replacement must not proceed to the next node while expected replicas are still missing.
import type { MissingCopy } from '@quorate/cluster'
import { type DirId, isSuperseded, META_GROUP, type ShardMap } from '@quorate/protocol'
import { isWaitedFor } from '../control/members/replication-monitor.ts'
import type { ReadinessCheck } from '../status.ts'

/** The maximum number of groups listed in the message. If all shards lack a replica, a few examples are enough. */
const NAMED_GROUPS = 5

const explanations: Readonly<Record<MissingCopy['prospect'], string>> = {
  coming: 'a new copy is pending or in progress',
  noMajority: 'copying cannot start until a majority of their nodes is back',
  outage: 'replacement is suspended because more than a third of the nodes are unreachable',
  paused: 'copies are not replaced while moves are paused',
  ordered: 'copies are not replaced automatically because --replace-after is 0',
  nobody: 'no other node can host a copy',
}

export function copiesCheck(map: ShardMap, missing: readonly MissingCopy[]): ReadinessCheck {
  const waits = missing.filter(isWaitedFor)
  const relevant = waits.length > 0 ? waits : missing
  // Report the most severe cause, because it needs an operator's action.
  const prospect = (['noMajority', 'outage'] as const).find((one) =>
    relevant.some((of) => of.prospect === one),
  )
  const shown = prospect === undefined ? relevant : relevant.filter((one) => one.prospect === prospect)
  const [first] = shown
  if (first === undefined) return { name: 'copies', ok: true, detail: 'every shard is fully replicated' }
  const groups = shown.map(({ group }) => (group === META_GROUP ? 'the meta group' : `shard ${group}`))
  const named = groups.slice(0, NAMED_GROUPS).join(', ')
  const more = groups.length > NAMED_GROUPS ? ` and ${groups.length - NAMED_GROUPS} more` : ''
  const absent = [...new Set(shown.flatMap((one) => one.absent))].map((node) => nameOf(map, node))
  const away =
    absent.length === 0 ? '' : ` while ${absent.join(', ')} ${absent.length === 1 ? 'is' : 'are'} unreachable`
  const detail = `${named}${more} ${groups.length === 1 ? 'has' : 'have'} too few copies${away}: ${explanations[first.prospect]}`
  return { name: 'copies', ok: waits.length === 0, detail }
}

function nameOf({ nodes }: ShardMap, dirId: DirId): string {
  const node = nodes.find((one) => one.dirId === dirId)
  if (node === undefined) return dirId
  if (!isSuperseded(node, nodes)) return node.name
  const now = nodes.find((one) => one !== node && one.peerAddress === node.peerAddress)
  return `the old disk of ${now?.name ?? node.name}`
}
