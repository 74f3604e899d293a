// Chooses a minimal set of peers that gives a quorum to every group that this node leads.
import type { DirId } from '@quorate/protocol'

/**
 * The nodes that host a group's voters, for both halves of a joint configuration. An element is null if the map has no node for that voter.
 */
export interface VoterConfig {
  readonly voters: readonly (DirId | null)[]
  readonly outgoing: readonly (DirId | null)[]
}

/**
 * Returns a minimal subset of `peers` that, together with this node, forms a quorum in every voter configuration. Configurations that lack
 * a quorum even with all peers are ignored. `peers` is ordered by preference, best first.
 */
export function minimalQuorum(
  peers: readonly DirId[],
  voterConfigs: readonly VoterConfig[],
  self: DirId,
): ReadonlySet<DirId> {
  const chosen = new Set([self, ...peers])
  const served = voterConfigs.filter((voterConfig) => hasQuorum(voterConfig, chosen))
  for (const peer of peers.toReversed()) {
    chosen.delete(peer)
    if (!served.every((voterConfig) => hasQuorum(voterConfig, chosen))) chosen.add(peer)
  }
  chosen.delete(self)
  return chosen
}

const hasQuorum = ({ voters, outgoing }: VoterConfig, nodes: ReadonlySet<DirId>): boolean =>
  hasMajority(voters, nodes) && hasMajority(outgoing, nodes)

function hasMajority(members: readonly (DirId | null)[], nodes: ReadonlySet<DirId>): boolean {
  const present = members.filter((node) => node !== null && nodes.has(node)).length
  return members.length === 0 || present > members.length / 2
}
