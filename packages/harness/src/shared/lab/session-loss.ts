// Lets a shard forget a client's session while that client writes, as it does after ten minutes without a write. No run lasts that long.
import {
  clientFrameTypes,
  decodeClientFrame,
  decodeSection,
  encodeClientFrame,
  encodeSection,
  PROTOCOL_VERSION_MAX,
} from '@quorate/protocol'
import type { ClientHost } from './client-host.ts'

/** Closes the session of the next command that the client sends. It uses a connection of its own, so the client learns nothing of it. */
export function loseNextSession(host: ClientHost): void {
  host.sending = (address, bytes) => {
    const frame = bytes[0] === clientFrameTypes.requests ? decodeClientFrame(bytes) : null
    if (frame?.type !== 'requests') return
    for (const request of frame.requests) {
      const section = request.type === 'write' ? decodeSection(request.section).section : null
      if (section?.kind !== 'commands') continue
      host.sending = null
      const { group, session } = section
      const close = encodeSection({ kind: 'closeSession', group, session })
      const requests = [{ type: 'write', requestId: 1, group, section: close }] as const
      return sendOnce(
        host,
        address,
        encodeClientFrame({ type: 'requests', mapEpoch: frame.mapEpoch, requests }),
      )
    }
  }
}

function sendOnce({ runtime }: ClientHost, address: string, frame: Uint8Array): void {
  let isWelcomed = false
  const connection = runtime.network.dial(address, {
    frame: () => {
      if (isWelcomed) connection.close()
      else connection.send(frame)
      isWelcomed = true
    },
    closed: () => {},
  })
  const version = PROTOCOL_VERSION_MAX
  connection.send(
    encodeClientFrame({
      type: 'hello',
      protocolMin: version,
      protocolMax: version,
      clusterId: null,
      features: 0,
    }),
  )
}
