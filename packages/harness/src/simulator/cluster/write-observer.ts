// Shows a checker the writes that a client really sends.
import { type ClientRequest, decodeBundle, decodeClientFrame } from '@quorate/protocol'
import type { Network } from '@quorate/runtime'

/** Returns a network that calls `observe` with the commands or programs of each writing request. */
export function withWriteObserver(network: Network, observe: (bytes: Buffer) => void): Network {
  return {
    listen: (address, accept) => network.listen(address, accept),
    dial: (address, handlers) => {
      const connection = network.dial(address, handlers)
      const send = connection.send.bind(connection)
      return Object.assign(connection, {
        send: (bytes: Uint8Array): void => {
          const frame = decodeClientFrame(bytes)
          if (frame.type === 'requests')
            for (const one of frame.requests) observe(Buffer.concat(writesOf(one)))
          send(bytes)
        },
      })
    },
  }
}

function writesOf(request: ClientRequest): Uint8Array[] {
  if (request.type === 'write') return [request.section]
  if (request.type !== 'program' || request.section.attempt === null) return []
  const { body } = request.section
  return decodeBundle(body)?.flatMap((one) => (one.isSkipped ? [] : [one.body])) ?? [body]
}
