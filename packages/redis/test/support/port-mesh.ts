// Links between the ports of imaginary nodes, without a network.
import type { PortLink, PortRequestHandler } from '@quorate/protocol'

export class PortMesh {
  /** The numbers of the nodes that neither send nor receive. */
  readonly down = new Set<number>()
  requests = 0
  readonly #handlers = new Map<number, PortRequestHandler>()

  /** A second link with the same number replaces the first, as after a restart. */
  link(number: number): PortLink {
    return {
      nodeNumber: () => number,
      listen: (handler) => void this.#handlers.set(number, handler),
      ask: async (request) => {
        this.requests += 1
        const peers = [...this.#handlers].filter(
          ([other]) => other !== number && !this.down.has(other) && !this.down.has(number),
        )
        const responses = await Promise.all(peers.map(([, handler]) => handler(request)))
        return responses.filter(({ length }) => length > 0)
      },
    }
  }
}
