// Session grants prove that this client owns a session. A grant arrives before the answer that opens its session, and is then presented to
// the other nodes (docs/internals/sessions.md).
import { encodeClientFrame, GRANTS_MAX, type SessionGrant, type SessionId } from '@quorate/protocol'

/**
 * Buffers one node's session grants (proofs of ownership) until the answers that open those sessions arrive. The oldest grants are dropped,
 * because abandoned calls never collect theirs.
 */
export class Grants {
  #grants: SessionGrant[] = []

  add(grants: readonly SessionGrant[]): void {
    this.#grants = [...this.#grants, ...grants].slice(-GRANTS_MAX)
  }

  take({ group, version }: SessionId): SessionGrant | null {
    const at = this.#grants.findIndex(({ session }) => session.group === group && session.version === version)
    return at === -1 ? null : (this.#grants.splice(at, 1)[0] ?? null)
  }
}

export function claimFrames(grants: readonly SessionGrant[]): Uint8Array[] {
  const frames = []
  for (let at = 0; at < grants.length; at += GRANTS_MAX)
    frames.push(encodeClientFrame({ type: 'claims', grants: grants.slice(at, at + GRANTS_MAX) }))
  return frames
}
