// Limits for all connections, before any frame is read: how many there may be, and how long one may be silent at first.
import type { Connection, ConnectionHandlers, Timers } from '@quorate/runtime'

export type Accept = (connection: Connection) => ConnectionHandlers

export interface AcceptLimits {
  readonly timers: Timers
  /** Most connections open at a time; one more is closed. */
  readonly connectionsMax: number
  /** A connection without a first frame after this long is closed. */
  readonly helloTimeoutMs: number
  /** Sends the reason to a connection that exceeds the limit, before it is closed. */
  readonly onFull: (connection: Connection) => void
}

export function limitedAccept(
  accept: Accept,
  { timers, connectionsMax, helloTimeoutMs, onFull }: AcceptLimits,
): Accept {
  let open = 0
  return (connection) => {
    if (open >= connectionsMax) {
      onFull(connection)
      connection.close()
      return { frame: () => {}, closed: () => {} }
    }
    open += 1
    const handlers = accept(connection)
    const helloTimer = timers.after(helloTimeoutMs, () => connection.close())
    return {
      frame: (bytes) => {
        helloTimer.cancel()
        handlers.frame(bytes)
      },
      closed: (reason) => {
        helloTimer.cancel()
        open -= 1
        handlers.closed(reason)
      },
    }
  }
}
