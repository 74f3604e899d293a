// Says why the planner leaves out moves to a node, in the same words for plans and for `quorate doctor`.
import type { ClusterView, NodeView } from '@quorate/client'
import { humanBytes } from '../text/units.ts'

export type NodeSkipReason = NonNullable<NodeView['skipped']>

/** The keys are strings, because a newer node may report further reasons. */
const reasons: Readonly<Record<string, string>> = {
  space: 'its disk is full',
  unreachable: 'it is unreachable',
  unfit: 'its disk hangs or is damaged',
  'not-ready': 'it is starting, stopping or busy',
  'too-few-nodes': 'a shard with one copy gets more only once three nodes can host it',
} satisfies Record<NodeSkipReason['why'], string>

export function explainSkip(name: string, { why, freeBytes, neededBytes }: NodeSkipReason): string {
  const reason =
    freeBytes === undefined || neededBytes === undefined
      ? (reasons[why] ?? why)
      : `its disk has ${humanBytes(freeBytes)} free, and needs ${humanBytes(neededBytes - freeBytes)} more to keep twice its reserve beside its replicas`
  return `${name} is skipped: ${reason}`
}

export const explainSkips = ({ nodes }: ClusterView): string[] =>
  nodes.flatMap(({ name, skipped }) => (skipped === undefined ? [] : explainSkip(name, skipped)))

/** Returns one sentence if moves wait for nodes that will probably be ready soon, and otherwise none. */
export const explainAwaited = ({ awaitedNodes }: ClusterView): string[] =>
  awaitedNodes === undefined ? [] : [`moves wait for ${awaitedNodes.join(', ')} to become ready`]
