// Checks that a client's connection carries at most one unanswered copy of a write or a writing program (docs/correctness.md, rule 56).
// Reads have no name on the wire, and the fragments of large programs are not decoded, so the client's own tests cover those.
import {
  clientFrameTypes,
  type ClientRequest,
  decodeClientFrame,
  decodeSection,
  decodeServerFrame,
  serverFrameTypes,
} from '@quorate/protocol'
import type { Network } from '@quorate/runtime'

/** Returns a network that calls `fail` for each copy that a client sends while its connection still carries an earlier one. */
export function withCopyCheck(network: Network, fail: (message: string) => void): Network {
  return {
    listen: (address, accept) => network.listen(address, accept),
    dial: (address, handlers) => {
      /** The names in each unanswered request, by its id. */
      const requests = new Map<number, readonly string[]>()
      const unanswered = new Set<string>()
      const frame = (bytes: Uint8Array): void => {
        const decoded =
          requests.size > 0 && bytes[0] === serverFrameTypes.replies ? decodeServerFrame(bytes) : null
        for (const reply of decoded?.type === 'replies' ? decoded.replies : []) {
          if (!('requestId' in reply)) continue
          for (const name of requests.get(reply.requestId) ?? []) unanswered.delete(name)
          requests.delete(reply.requestId)
        }
        handlers.frame(bytes)
      }
      const connection = network.dial(address, { ...handlers, frame })
      const send = connection.send.bind(connection)
      return Object.assign(connection, {
        send: (bytes: Uint8Array): void => {
          const decoded = bytes[0] === clientFrameTypes.requests ? decodeClientFrame(bytes) : null
          for (const request of decoded?.type === 'requests' ? decoded.requests : []) {
            const names = namesOf(request)
            if (names.length > 0) requests.set(request.requestId, names)
            for (const name of names)
              if (unanswered.has(name)) fail(`a connection to ${address} carries the write ${name} twice`)
              else unanswered.add(name)
          }
          send(bytes)
        },
      })
    },
  }
}

function namesOf(request: ClientRequest): string[] {
  if (request.type === 'program') {
    const { attempt } = request.section
    return attempt === null ? [] : [`${attempt.session.group}.${attempt.session.version}/${attempt.sequence}`]
  }
  const section = request.type === 'write' ? decodeSection(request.section).section : null
  if (section?.kind !== 'commands') return []
  return section.commands.map(
    ({ sequence }) => `${section.session.group}.${section.session.version}/${sequence}`,
  )
}
