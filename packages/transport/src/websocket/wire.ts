// Writes binary WebSocket messages directly to the underlying socket (RFC 6455, 5.2). The header and payload are copied into one buffer,
// because writing two buffers costs more than the copy.
import type { Duplex } from 'node:stream'
import type { DirectEnd } from '../direct/channel.ts'

/**
 * Frames of up to 16 KiB are copied into one buffer with their header. For a larger frame, the copy would be slower than writing two
 * buffers.
 */
const JOINED_BYTES_MAX = 16_384
/** The first header byte of an unfragmented binary message: the FIN bit and opcode 2. */
const BINARY = 0x82
const MASKED = 0x80
/** This value in the length field means that the actual length is in the next two bytes. */
const LONGER = 126
const MASK_BYTES = 4

export class Wire {
  /** Null until the WebSocket is open. */
  socket: Duplex | null
  /**
   * The direct channel, which carries all frames instead of the socket if the peer is in this thread. It may be set only before the first
   * frame.
   */
  direct: DirectEnd | null = null
  readonly #isDialling: boolean

  constructor(socket: Duplex | null) {
    this.socket = socket
    this.#isDialling = socket === null
  }

  /**
   * Sends a frame. Returns false if the frame is too large or there is no socket yet, in which case the caller must send it through `ws`.
   */
  send(frame: Uint8Array): boolean {
    const { socket } = this
    const { length } = frame
    if (socket === null || length > JOINED_BYTES_MAX) return false
    const lengthEnd = length < LONGER ? 2 : 4
    const start = lengthEnd + (this.#isDialling ? MASK_BYTES : 0)
    const bytes = Buffer.allocUnsafe(start + length)
    bytes[0] = BINARY
    bytes[1] = (this.#isDialling ? MASKED : 0) | Math.min(length, LONGER)
    if (length >= LONGER) {
      bytes[2] = length >> 8
      bytes[3] = length & 0xff
    }
    // The dialling side uses an all-zero mask (see network.ts).
    for (let at = lengthEnd; at < start; at += 1) bytes[at] = 0
    bytes.set(frame, start)
    socket.write(bytes)
    return true
  }
}
