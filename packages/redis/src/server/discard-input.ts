// Lets a closing connection deliver its last replies.
import type { Socket } from 'node:net'
import type { Timers } from '@quorate/runtime'
import { backgroundTimer } from '../state/port-runtime.ts'

/** How long a closing connection waits for the client to close its side. */
const LINGER_MS = 5_000
/** A closing connection is destroyed if its client reads none of the remaining replies for this long. */
const IDLE_MS = 60_000

/** Reads and discards any further input, because closing a socket with unread bytes also drops the replies that are still in transit. */
export function discardInput(socket: Socket, timers: Timers, end: () => void): void {
  socket
    .removeAllListeners('data')
    .on('data', () => undefined)
    .resume()
  socket.setTimeout(IDLE_MS, end)
  socket.once('finish', () => {
    const ended = backgroundTimer(timers, LINGER_MS, end)
    socket.once('close', () => ended.cancel())
  })
}
