// The `quorate doctor` check for tokens that protect nothing (docs/operations/security.md, "Tokens").
import type { ListedNode } from '../cluster/cluster-status.ts'
import { type Check, type Finding, withPlan } from './finding.ts'

export const optionalTokens: Check = withPlan(({ tokens = [] }, { nodes }) =>
  tokens.length === 0 ? [] : findOptionalTokens(nodes),
)

/** Names the nodes that admit clients without a token. A node reports that only to a caller with the right `admin`. */
export function findOptionalTokens(nodes: readonly ListedNode[]): Finding[] {
  const open = nodes.filter((node) => 'tokens' in node && node.tokens?.required === false).map(({ id }) => id)
  if (open.length === 0) return []
  const names = open.join(', ')
  return [
    {
      level: 'advice',
      what: `the cluster has tokens, but ${names} ${open.length === 1 ? 'does' : 'do'} not require one`,
      means: 'a client without a token may read and write every key',
      do: `give every client its token, then restart ${names} with --tokens, one node at a time`,
    },
  ]
}
