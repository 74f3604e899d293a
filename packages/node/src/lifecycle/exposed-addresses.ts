// Keeps a node off the network unless it is protected, or its user trusts that network (docs/operations/security.md).
import { QuorateError } from '@quorate/protocol'
import { isLoopback } from '@quorate/transport'
import type { NodeOptions } from '../node.ts'

/** The addresses must be normalized. */
export type ExposureOptions = Pick<
  NodeOptions,
  'listen' | 'peerListen' | 'processAddresses' | 'tls' | 'tokens' | 'insecureNetwork'
>

const hint =
  'secure the node with TLS and tokens (docs/operations/security.md), or on a network that you trust add --insecure-network (QUORATE_INSECURE_NETWORK=true, or insecureNetwork: true in the file or for createNode); otherwise listen on 127.0.0.1'

/** @throws QuorateError `ARGUMENT_INVALID` for an address other than loopback, unless the node requires both TLS and tokens. */
export function rejectExposedAddresses(options: ExposureOptions): void {
  const { listen, peerListen, processAddresses, tls, tokens, insecureNetwork } = options
  const isProtected = tls !== undefined && tls.optional !== true && tokens !== undefined
  if (isProtected || insecureNetwork === true) return
  for (const [name, address] of Object.entries({ ...processAddresses, listen, peerListen })) {
    if (address === undefined || isLoopback(address)) continue
    const message = `${name} ${address} is not a loopback address, so anyone who can reach it could read and write all data`
    throw new QuorateError('ARGUMENT_INVALID', 'not-done', message, { hint })
  }
}
