// Marks the connections of a node's own clients as its links (docs/internals/node.md, "Clients' work").
import { BadFrameError, decodeServerFrame, encodeClientFrame, FEATURE_NODE_LINKS } from '@quorate/protocol'
import type { Network } from '@quorate/runtime'

/** Answers each welcome with the frame `nodeLink`, before the client can send a request. `nodeName` returns null while it is unknown. */
export function withNodeLinks(network: Network, nodeName: () => string | null): Network {
  return {
    listen: (...given) => network.listen(...given),
    dial(address, handlers) {
      let isFirstFrame = true
      const connection = network.dial(address, {
        ...handlers,
        frame: (bytes) => {
          const node = isFirstFrame && acceptsLinks(bytes) ? nodeName() : null
          isFirstFrame = false
          if (node !== null) connection.send(encodeClientFrame({ type: 'nodeLink', node }))
          handlers.frame(bytes)
        },
      })
      return connection
    },
  }
}

function acceptsLinks(bytes: Uint8Array): boolean {
  try {
    const frame = decodeServerFrame(bytes)
    return frame.type === 'welcome' && (frame.features & FEATURE_NODE_LINKS) !== 0
  } catch (error) {
    // The client decodes the frame too, and reports the fault.
    if (error instanceof BadFrameError) return false
    throw error
  }
}
