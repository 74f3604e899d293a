// A node's default networks: WebSocket, with TLS if certificates are configured. Clients in the node's own thread are served by direct
// function calls (packages/transport/README.md).
import type { Network, TlsOptions } from '@quorate/runtime'
import {
  createWebSocketNetwork,
  Credentials,
  type FailedHandshake,
  type NetworkTls,
  onceForEach,
  PeerSockets,
  type RefusedPage,
} from '@quorate/transport'
import type { NodeEvent } from '../event.ts'
import type { NodeOptions, QuorateNode } from '../node.ts'
import type { NodeCertificate } from './certificate-monitor.ts'
import { guardWith } from './guarded-runtime.ts'

/** A process that opens hundreds of TLS connections is silent on each for seconds. Closing them would make it start all over. */
const CLIENT_TLS_MS = 30_000

export interface RealNetworks {
  readonly clients: Network
  readonly peers: Network
  readonly certificates: readonly NodeCertificate[]
  readonly credentials: QuorateNode['credentials']
}

/** @throws RangeError for a certificate, key or authority that cannot be used. */
export function realNetworks({ allowOrigins = [], log, tls }: NodeOptions): RealNetworks {
  // This is called from inside the listening socket, where a throwing log function would end the process.
  const guard = guardWith(() => undefined)
  const emit = guard((event: NodeEvent) => log?.(event))
  const common = {
    allowOrigins,
    pageRefused: (page: RefusedPage) => emit({ code: 'origin_refused', ...page }),
    connectionDropped: (drop: object) => emit({ code: 'connections_full', ...drop }),
  }
  if (tls === undefined) {
    const clients = createWebSocketNetwork({ ...common, direct: true, servesClients: true })
    return { clients, peers: createWebSocketNetwork(common), certificates: [], credentials: null }
  }
  const load = (between: NetworkTls['between'], files: TlsOptions): Credentials =>
    new Credentials(files, {
      presentedTo: between,
      trusted: tls.ca,
      taken: () => emit({ code: 'certificate_taken', between }),
      refused: (reason) => emit({ code: 'certificate_refused', between, reason }),
    })
  const secure = (certificate: NetworkTls): Network => {
    const { between } = certificate
    // Log each failure only once, because a rejected peer keeps reconnecting.
    const once = onceForEach((text) => emit({ code: 'handshake_refused', between, ...JSON.parse(text) }))
    const failed = ({ host, reason }: FailedHandshake): void => once(JSON.stringify({ from: host, reason }))
    return createWebSocketNetwork({
      ...common,
      ...(between === 'clients' && { direct: true, servesClients: true, handshakeTimeoutMs: CLIENT_TLS_MS }),
      tls: { ...certificate, optional: tls.optional === true, failed },
    })
  }
  const { cert, key, peers = tls } = tls
  // Never fall back to public CAs. They issue certificates to anyone, so an unknown peer could pose as a node.
  if (peers.ca === undefined)
    throw new RangeError('tls.ca is required: set it to the CA certificate that signed the node certificates')
  const credentials = { clients: load('clients', { cert, key }), nodes: load('nodes', peers) }
  const forClients = { between: 'clients', credentials: credentials.clients } as const
  const peerSockets = new PeerSockets(credentials.nodes)
  const forNodes = { between: 'nodes', credentials: credentials.nodes, peerSockets } as const
  return {
    clients: secure(forClients),
    peers: secure(forNodes),
    certificates: [forClients, forNodes],
    credentials,
  }
}
