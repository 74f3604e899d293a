// Writes binary messages to the socket below a WebSocket (RFC 6455, 5.2), header and payload in one buffer: two cost the system more than the copy.
import type { Duplex } from 'node:stream'
import type { DirectEnd } from '../direct/channel.ts'

/** 16 KiB: the copy of a longer frame would cost more than it saves. */
const JOINED_BYTES_MAX = 16_384
/** The last part of a binary message. */
const BINARY = 0x82
const MASKED = 0x80
/** Stands for a length in the two bytes that follow. */
const LONGER = 126
const MASK_BYTES = 4

export class Wire {
  /** Null until the WebSocket is open. */
  socket: Duplex | null
  /** Carries all frames instead of the socket, if the other side is in this thread. Set before the first frame, or never. */
  direct: DirectEnd | null = null
  readonly #isDialling: boolean

  constructor(socket: Duplex | null) {
    this.socket = socket
    this.#isDialling = socket === null
  }

  /** Sends a frame. Returns false if somebody else has to: it is long, or there is no socket. */
  send(frame: Uint8Array): boolean {
    const { socket } = this
    const { length } = frame
    if (socket === null || length > JOINED_BYTES_MAX) return false
    const lengthEnd = length < LONGER ? 2 : 4
    const start = lengthEnd + (this.#isDialling ? MASK_BYTES : 0)
    const bytes = Buffer.allocUnsafe(start + length)
    bytes[0] = BINARY
    bytes[1] = (this.#isDialling ? MASKED : 0) | Math.min(length, LONGER)
    if (length >= LONGER) bytes.writeUInt16BE(length, 2)
    // The dialling side masks with zeros (network.ts).
    bytes.fill(0, lengthEnd, start)
    bytes.set(frame, start)
    socket.write(bytes)
    return true
  }
}
