// The network of the clients that run beside a node: those of its Redis and operator ports, and commands in its container.
import type { MapNode } from '@quorate/protocol'
import type { Network, TlsContextSource } from '@quorate/runtime'
import {
  createPeerPortNetwork,
  createWebSocketNetwork,
  Credentials,
  localAddressOf,
  type NetworkTls,
} from '@quorate/transport'
import { type ServeFlags, type TlsFlags, tlsOf } from '../flags.ts'

export type NetworkFlags = TlsFlags & Partial<Pick<ServeFlags, 'advertise' | 'peerListen'>>

export interface InternalNetworkDeps {
  readonly flags: NetworkFlags
  /** Returns the token to send to an address. */
  readonly token: (address: string) => string | null
  /** Returns the nodes of the cluster, as far as they are known. */
  readonly nodes: () => readonly Pick<MapNode, 'clientAddress' | 'peerAddress'>[]
  /** The peer certificate and authorities that the node has checked. A command in another process reads the files instead. */
  readonly peerCredentials?: TlsContextSource | undefined
}

/**
 * With `--advertise`, the addresses for clients may lead nowhere from here, so this network dials peer ports instead.
 *
 * `tlsOptional` covers a migration to TLS, during which some nodes do not support TLS yet and others require it.
 */
export function createInternalNetwork({
  flags,
  token,
  nodes,
  peerCredentials,
}: InternalNetworkDeps): Network {
  const { advertise, peerListen, tlsOptional: optional = false } = flags
  const files = tlsOf(flags)
  const secure = (between: NetworkTls['between']): NetworkTls | null => {
    if (files === null) return null
    // Without separate files for peers, both kinds of port have the same authorities. A client port asks for no certificate.
    if (peerCredentials !== undefined && (between === 'nodes' || files.peers === undefined))
      return { credentials: peerCredentials, between, optional }
    const own = between === 'nodes' ? (files.peers ?? files) : files.ca === undefined ? {} : { ca: files.ca }
    return { credentials: new Credentials(own), between, optional }
  }
  if (advertise === undefined || peerListen === undefined || peerListen.endsWith(':0'))
    return createWebSocketNetwork({ tls: secure('clients'), token, direct: true })
  return createPeerPortNetwork({
    peers: { tls: secure('nodes'), token, direct: true },
    peerAddressOf: (address) =>
      address === advertise
        ? localAddressOf(peerListen)
        : // A node that rejoined with an empty data directory is listed twice for a while, and the newer entry comes later.
          (nodes().findLast(({ clientAddress }) => clientAddress === address)?.peerAddress ?? null),
  })
}
