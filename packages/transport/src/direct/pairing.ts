// Finds out that a connection was dialled and accepted in the same thread (decision 39). Both ends of a TCP connection see the same two
// addresses, and no other connection has both, so names, wildcards and advertised addresses need no rules here.
import type { Socket } from 'node:net'
import { DirectEnd } from './channel.ts'

/** The part of a connection that takes its end of a channel. */
export interface Pairable {
  direct: DirectEnd | null
}

/**
 * Dialled connections that have not opened yet. Not on `globalThis`, on purpose: another copy of this package may be another version, and
 * uses the socket.
 */
const offers = new Map<string, Pairable>()

/** Offers calls to the accepting side of a socket that has just connected. Returns a function that withdraws the offer. */
export function offerDirectChannel(socket: Socket, maxFrameBytes: number, dialling: Pairable): () => void {
  const key = keyOf(localOf(socket), remoteOf(socket), maxFrameBytes)
  if (key !== null) offers.set(key, dialling)
  return () => {
    if (key !== null && offers.get(key) === dialling) offers.delete(key)
  }
}

/**
 * Pairs an accepted socket with its dialling side, if that has made an offer. Call it before either side can send a frame: frames on two
 * paths would lose their order.
 */
export function acceptDirectChannel(socket: Socket, maxFrameBytes: number, accepting: Pairable): void {
  const key = keyOf(remoteOf(socket), localOf(socket), maxFrameBytes)
  const dialling = key === null ? undefined : offers.get(key)
  if (dialling !== undefined) [dialling.direct, accepting.direct] = DirectEnd.pair()
}

/** Includes the limit for frames, because a channel relies on the sender's check alone. */
function keyOf(from: string | null, to: string | null, maxFrameBytes: number): string | null {
  return from === null || to === null ? null : `${from} ${to} ${maxFrameBytes}`
}

const localOf = ({ localAddress, localPort }: Socket): string | null => endpointKey(localAddress, localPort)
const remoteOf = ({ remoteAddress, remotePort }: Socket): string | null =>
  endpointKey(remoteAddress, remotePort)

/** Returns null for a socket that is gone. A socket that listens for both families puts `::ffff:` before IPv4 addresses. */
function endpointKey(host: string | undefined, port: number | undefined): string | null {
  return host === undefined || port === undefined ? null : `${host.replace(/^::ffff:(?=\d+\.)/i, '')} ${port}`
}
