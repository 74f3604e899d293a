// Writes binary WebSocket messages directly to the underlying socket (RFC 6455, 5.2), because `ws` neither joins a short message with its
// header nor takes a long one in parts.
import assert from 'node:assert/strict'
import type { Duplex } from 'node:stream'
import { concatParts, unpooled } from '@quorate/protocol'
import type { DirectEnd } from '../direct/channel.ts'

/**
 * Frames of up to 16 KiB are copied into one buffer with their header. For a larger frame, the copy would be slower than writing two
 * buffers.
 */
const JOINED_BYTES_MAX = 16_384
/** The first header byte of an unfragmented binary message: the FIN bit and opcode 2. */
const BINARY = 0x82
const MASKED = 0x80
/** These values in the length field mean that the actual length is in the next two or eight bytes. */
const [LENGTH_16, LENGTH_64] = [126, 127]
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

  /** Sends a frame. The WebSocket must be open. */
  send(frame: Uint8Array): void {
    if (this.direct !== null) return this.direct.send(frame)
    const { length } = frame
    if (length > JOINED_BYTES_MAX) return this.sendParts([frame], length)
    const bytes = this.#header(length, length)
    bytes.set(frame, bytes.length - length)
    this.#openSocket.write(bytes)
  }

  /** Like `send`, for a frame of `length` bytes in parts. The socket refers to the parts until the kernel has taken them. */
  sendParts(parts: readonly Uint8Array[], length: number): void {
    if (this.direct !== null) return this.direct.sendParts(parts)
    const socket = this.#openSocket
    if (length <= JOINED_BYTES_MAX) {
      const bytes = this.#header(length, length)
      return void socket.write(concatParts(parts, bytes, bytes.length - length))
    }
    const hasBacklog = this.#hasBacklog
    const header = this.#header(length, 0)
    socket.cork()
    socket.write(header)
    for (const part of parts) socket.write(hasBacklog ? unpooled(part) : part)
    socket.uncork()
  }

  /** The limits on a backlog count its length, so the bytes that join it must not keep larger buffers alive. */
  get #hasBacklog(): boolean {
    return this.#openSocket.writableLength > 0
  }

  get #openSocket(): Duplex {
    return this.socket ?? assert.fail('the WebSocket is not open')
  }

  /** Returns the header of a message of `length` bytes, followed by `room` bytes that the caller must fill. */
  #header(length: number, room: number): Buffer {
    const code = length < LENGTH_16 ? length : length <= 0xff_ff ? LENGTH_16 : LENGTH_64
    const lengthEnd = code < LENGTH_16 ? 2 : code === LENGTH_16 ? 4 : 10
    const end = lengthEnd + (this.#isDialling ? MASK_BYTES : 0)
    const bytes = this.#hasBacklog ? Buffer.allocUnsafeSlow(end + room) : Buffer.allocUnsafe(end + room)
    bytes[0] = BINARY
    bytes[1] = (this.#isDialling ? MASKED : 0) | code
    for (let at = lengthEnd - 1, rest = length; at >= 2; at -= 1, rest >>>= 8) bytes[at] = rest & 0xff
    // The dialling side uses an all-zero mask (see network.ts).
    for (let at = lengthEnd; at < end; at += 1) bytes[at] = 0
    return bytes
  }
}
