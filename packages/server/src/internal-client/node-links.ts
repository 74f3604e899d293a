// Marks the connections of a node's own clients as its links (docs/internals/node.md, "Clients' work").
import { BadFrameError, decodeServerFrame, encodeClientFrame } from '@quorate/protocol'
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
          const node = isFirstFrame && isWelcome(bytes) ? nodeName() : null
          isFirstFrame = false
          if (node !== null) connection.send(encodeClientFrame({ type: 'nodeLink', node }))
          handlers.frame(bytes)
        },
      })
      return connection
    },
  }
}

function isWelcome(bytes: Uint8Array): boolean {
  try {
    return decodeServerFrame(bytes).type === 'welcome'
  } catch (error) {
    // The client decodes the frame too, and reports the fault.
    if (error instanceof BadFrameError) return false
    throw error
  }
}
