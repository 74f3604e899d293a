// A network for clients that run beside a node. They reach each node at its peer port, because a container may be unable to reach the
// addresses that are advertised to clients.
//
// These clients announce themselves with a header in the WebSocket handshake. They show the node's certificate, and still have only the
// rights of their token. Nodes without `--advertise` keep using the ports for clients.
import type { Network } from '@quorate/runtime'
import { deadConnection } from './dial.ts'
import { createWebSocketNetwork } from './network.ts'
import type { WebSocketNetworkOptions } from './options.ts'

export interface PeerPortOptions {
  /** The options for peer ports, with the node's own certificate. */
  readonly peers: WebSocketNetworkOptions
  /** Returns the peer address of the node with this client address, or null if that is not known yet. */
  readonly peerAddressOf: (clientAddress: string) => string | null
}

/** Its `dial` takes client addresses. */
export function createPeerPortNetwork({ peers, peerAddressOf }: PeerPortOptions): Network {
  const network = createWebSocketNetwork({ ...peers, announcesClient: true })
  return {
    listen: (address, accept) => network.listen(address, accept),
    dial: (address, handlers) => {
      const peerAddress = peerAddressOf(address)
      // Here the client address may lead to another node, as 127.0.0.1:7400 does in every container.
      if (peerAddress === null) return deadConnection(address, handlers, 'its peer address is not known yet')
      return network.dial(peerAddress, handlers)
    },
  }
}
