import type { PeerRefusal } from '@quorate/protocol'

/** A peer has permanently refused this node's data directory, because it is an old copy or was removed from the cluster. */
export class DirectoryRefusedError extends Error {
  override readonly name = 'DirectoryRefusedError'
  readonly code: 'RESTORED' | 'REMOVED'
  constructor(code: DirectoryRefusedError['code'], message: string) {
    super(message)
    this.code = code
  }
}

/** Halts the node if a peer has permanently refused its data directory. Other refusals may be temporary. */
export function haltIfPermanent(halt: (error: Error) => void, code: PeerRefusal, message: string): void {
  if (code === 'RESTORED' || code === 'REMOVED') halt(new DirectoryRefusedError(code, message))
}
