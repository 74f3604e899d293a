// Checks that a peer's certificate covers the node that the peer claims to be. Without TLS, `certificateNames` is undefined and nothing is
// checked.
import { type DirId, supersededName } from '@quorate/protocol'

/** A certificate with this name is valid for every node. */
const WILDCARD = '*'

export interface ClaimedIdentity {
  /** The name that the node claims, or null if it sent none. */
  readonly name: string | null
  readonly dirId: DirId
  /** The node's name according to the shard map, or null if `dirId` is not in the map. */
  readonly mapped: string | null
}

/** Returns the first name that the certificate does not cover, or null if it covers all of them. */
export function uncertifiedName(
  certificateNames: readonly string[] | undefined,
  claim: ClaimedIdentity,
): string | null {
  if (certificateNames === undefined || certificateNames.includes(WILDCARD)) return null
  // The map lists a wiped node's old directory under a generated name that no real node ever had, so that name is not checked.
  const mapped = claim.mapped === supersededName(claim) ? null : claim.mapped
  const uncertified = [claim.name, mapped].find((name) => name !== null && !certificateNames.includes(name))
  return uncertified ?? (certificateNames.length === 0 ? 'any node' : null)
}
