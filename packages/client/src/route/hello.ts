import {
  type ClusterId,
  FEATURE_OVERLOAD_REASONS,
  FEATURE_PACKED_MAPS,
  FEATURE_PINNED_IN_PAGES,
  FEATURE_PLACEHOLDER_ANSWERS,
  FEATURE_SLOT_MOVES,
  PROTOCOL_VERSION_MAX,
  encodeClientFrame,
  FEATURE_LONG_KEYS,
} from '@quorate/protocol'
import type { Connection, ConnectionHandlers, Network } from '@quorate/runtime'
import type { Topology } from './topology.ts'

/**
 * The oldest version that this client speaks. A node of that version has every feature bit, so the client tests none. Nodes accept a lower
 * version, because clients in other languages may speak it.
 */
const CLIENT_PROTOCOL_MIN = 3

/** Whether the hello offers this version. */
export const isOfferedProtocol = (protocol: number): boolean =>
  protocol >= CLIENT_PROTOCOL_MIN && protocol <= PROTOCOL_VERSION_MAX

/** Connects to a node, and sends the hello once the connection is open. */
export function dialWithHello(
  network: Network,
  address: string,
  topology: Topology,
  handlers: ConnectionHandlers,
): Connection {
  const connection = network.dial(address, {
    ...handlers,
    opened: () => {
      handlers.opened?.()
      connection.send(encodeHello(topology.clusterId))
    },
  })
  return connection
}

/** Encodes the first frame on every connection to a node. `clusterId` is null while the client knows no cluster. */
function encodeHello(clusterId: ClusterId | null): Uint8Array {
  return encodeClientFrame({
    type: 'hello',
    protocolMin: CLIENT_PROTOCOL_MIN,
    protocolMax: PROTOCOL_VERSION_MAX,
    clusterId,
    features:
      FEATURE_PACKED_MAPS |
      FEATURE_SLOT_MOVES |
      FEATURE_PINNED_IN_PAGES |
      FEATURE_OVERLOAD_REASONS |
      FEATURE_PLACEHOLDER_ANSWERS |
      FEATURE_LONG_KEYS,
  })
}
