// Detects that a connection was dialled and accepted in the same thread. Both ends of a TCP connection see the same unique pair of socket
// addresses, so host names, wildcards and advertised addresses need no special handling.
//
// A worker thread, a second copy of the package, and a client that reaches the node through a proxy or NAT find no pair, and keep using the
// socket.
import type { Socket } from 'node:net'
import { DirectEnd } from './channel.ts'

/** A connection that can be given one end of a direct channel. */
export interface Pairable {
  direct: DirectEnd | null
}

/**
 * The outgoing connections that have not opened yet. The map is deliberately not on `globalThis`: another copy of this package may be a
 * different version, so it must use the socket.
 */
const offers = new Map<string, Pairable>()

/** Offers a direct channel to the accepting side of a socket that has just connected. Returns a function that withdraws the offer. */
export function offerDirectChannel(socket: Socket, maxFrameBytes: number, dialling: Pairable): () => void {
  const key = keyOf(localOf(socket), remoteOf(socket), maxFrameBytes)
  if (key !== null) offers.set(key, dialling)
  return () => {
    if (key !== null && offers.get(key) === dialling) offers.delete(key)
  }
}

/**
 * Pairs an accepted socket with its dialling side, if that side has offered a direct channel. Call this before either side can send a
 * frame, because frames split between the socket and the channel could be reordered.
 */
export function acceptDirectChannel(socket: Socket, maxFrameBytes: number, accepting: Pairable): void {
  const key = keyOf(remoteOf(socket), localOf(socket), maxFrameBytes)
  const dialling = key === null ? undefined : offers.get(key)
  if (dialling !== undefined) [dialling.direct, accepting.direct] = DirectEnd.pair()
}

/**
 * The key includes `maxFrameBytes` so that only ends with the same limit are paired, because on a direct channel only the sender checks
 * frame sizes.
 */
function keyOf(from: string | null, to: string | null, maxFrameBytes: number): string | null {
  return from === null || to === null ? null : `${from} ${to} ${maxFrameBytes}`
}

const localOf = ({ localAddress, localPort }: Socket): string | null => endpointKey(localAddress, localPort)
const remoteOf = ({ remoteAddress, remotePort }: Socket): string | null =>
  endpointKey(remoteAddress, remotePort)

/** Returns null if the socket is closed. Strips the `::ffff:` prefix that dual-stack sockets add to IPv4 addresses. */
function endpointKey(host: string | undefined, port: number | undefined): string | null {
  return host === undefined || port === undefined ? null : `${host.replace(/^::ffff:(?=\d+\.)/i, '')} ${port}`
}
