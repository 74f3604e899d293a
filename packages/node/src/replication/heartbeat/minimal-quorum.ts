// Chooses the peers without which the groups led here would have no quorum.
import type { DirId } from '@quorate/protocol'

/** The nodes whose confirmations make a quorum, in both halves of a joint configuration. Null: the map does not name the node. */
export interface VoterConfig {
  readonly voters: readonly (DirId | null)[]
  readonly outgoing: readonly (DirId | null)[]
}

/**
 * Returns so many of the peers that each seat has a quorum with them and this node, if it has one with all of them. None of them could be
 * left out. `peers`: the best first.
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
