// A network for clients that run beside a node. They reach each node at its peer port, because a container may be unable to reach the
// addresses that are advertised to clients.
//
// These clients announce themselves with a header in the WebSocket handshake. They show the node's certificate, and still have only the
// rights of their token. The address for clients is tried only if a peer port does not confirm the header, as in 0.6.0. Trying it first
// could reach the wrong node. Nodes without `--advertise` keep using the ports for clients.
import type { Connection, ConnectionHandlers, Network } from '@quorate/runtime'
import { CLIENT_UNCONFIRMED, deadConnection } from './dial.ts'
import { createWebSocketNetwork } from './network.ts'
import type { WebSocketNetworkOptions } from './options.ts'

export interface PeerPortOptions {
  /** The options for peer ports, with the node's own certificate. */
  readonly peers: WebSocketNetworkOptions
  /** Reaches the client port of a node of 0.6.0 or older, whose peer port accepts no clients. */
  readonly fallback: Network
  /** Returns the peer address of the node with this client address, or null if that is not known yet. */
  readonly peerAddressOf: (clientAddress: string) => string | null
}

/** Its `dial` takes client addresses. */
export function createPeerPortNetwork({ peers, fallback, peerAddressOf }: PeerPortOptions): Network {
  const network = createWebSocketNetwork({ ...peers, announcesClient: true })
  return {
    listen: (address, accept) => fallback.listen(address, accept),
    dial: (address, handlers) => {
      const peerAddress = peerAddressOf(address)
      // Here the client address may lead to another node, as 127.0.0.1:7400 does in every container.
      if (peerAddress === null) return deadConnection(address, handlers, 'its peer address is not known yet')
      return new FallbackConnection(
        address,
        handlers,
        (own) => network.dial(peerAddress, own),
        (own) => fallback.dial(address, own),
      )
    },
  }
}

type Dial = (handlers: ConnectionHandlers) => Connection

/** Dials `second` if `first` reaches a peer port that accepts no clients. The handlers hear only of the last connection. */
class FallbackConnection implements Connection {
  readonly remote: string
  #current: Connection
  /** The frames for the second connection. Null once a connection has opened, or the caller has closed this one. */
  #unsent: Uint8Array[] | null = []

  constructor(remote: string, handlers: ConnectionHandlers, first: Dial, second: Dial) {
    this.remote = remote
    this.#current = first({
      opened: () => {
        this.#unsent = null
        handlers.opened?.()
      },
      frame: (bytes) => handlers.frame(bytes),
      receiving: () => handlers.receiving?.(),
      closed: (reason) => {
        const unsent = this.#unsent
        this.#unsent = null
        if (reason !== CLIENT_UNCONFIRMED || unsent === null) return handlers.closed(reason)
        this.#current = second(handlers)
        for (const frame of unsent) this.#current.send(frame)
      },
    })
  }

  get bufferedBytes(): number {
    return this.#current.bufferedBytes
  }

  get isEnding(): boolean {
    return this.#current.isEnding === true
  }

  get isReached(): boolean {
    return this.#current.isReached === true
  }

  get dnsProblem(): string | undefined {
    return this.#current.dnsProblem
  }

  send(frame: Uint8Array): void {
    this.#unsent?.push(frame)
    this.#current.send(frame)
  }

  close(): void {
    this.#unsent = null
    this.#current.close()
  }
}
