// Whether a peer's certificate speaks for the node that it says to be. Without TLS nobody proves anything, and `certificateNames` is undefined.
import { supersededName } from '@quorate/cluster'
import type { DirId } from '@quorate/protocol'

/** Speaks for every node. */
const WILDCARD = '*'

export interface ClaimedIdentity {
  /** The name that the node gives itself; null if it gave none. */
  readonly name: string | null
  readonly dirId: DirId
  /** The name that the shard map has for that directory; null if it is not in the map. */
  readonly mapped: string | null
}

/** Returns the first name that the certificate does not prove; null if there is none. */
export function uncertifiedName(
  certificateNames: readonly string[] | undefined,
  claim: ClaimedIdentity,
): string | null {
  if (certificateNames === undefined || certificateNames.includes(WILDCARD)) return null
  // The old directory of a wiped node has a name that no node ever had.
  const mapped = claim.mapped === supersededName(claim) ? null : claim.mapped
  const uncertified = [claim.name, mapped].find((name) => name !== null && !certificateNames.includes(name))
  return uncertified ?? (certificateNames.length === 0 ? 'any node' : null)
}
