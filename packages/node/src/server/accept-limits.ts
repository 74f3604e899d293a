// Limits that apply before any frame is read: the number of connections, and the timeout for a connection's first frame.
import type { Connection, ConnectionHandlers, Timers } from '@quorate/runtime'

export type Accept = (connection: Connection) => ConnectionHandlers

export interface AcceptLimits {
  readonly timers: Timers
  /** Maximum number of open connections. Further connections are closed. */
  readonly connectionsMax: number
  /** A connection is closed if its first frame does not arrive within this time. */
  readonly helloTimeoutMs: number
  /** Sends the reason to a connection that exceeds the limit, just before it is closed. */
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
      receiving: () => handlers.receiving?.(),
      closed: (reason) => {
        helloTimer.cancel()
        open -= 1
        handlers.closed(reason)
      },
    }
  }
}
