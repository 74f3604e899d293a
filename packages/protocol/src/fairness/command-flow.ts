// The cost model for requests, and the interface between the Redis port and its node's fair queuing (docs/internals/node.md, "Fair
// queuing"). One unit of cost is roughly the time that one small operation takes within a batch.

/** The fixed overhead of a request, which is several times the cost of one extra operation within it. */
const REQUEST_COST = 4
/** This many bytes cost one unit, because logging, replicating and storing them takes about as long as one small operation. */
const BYTES_PER_UNIT = 256
/** The fixed overhead of a Redis command. The Redis port parses and answers each command individually, on the node's thread. */
const REDIS_COMMAND_COST = 3

/** `bytes` is the size of the request plus the expected size of its answer. */
export const requestCost = (operations: number, bytes: number): number =>
  REQUEST_COST + operations + Math.floor(bytes / BYTES_PER_UNIT)

/** `argCount` includes the command name. `bytes` is the size of the command plus the expected size of its reply. */
export const redisCommandCost = (argCount: number, bytes: number): number =>
  REDIS_COMMAND_COST + Math.floor(argCount / 2) + Math.floor(bytes / BYTES_PER_UNIT)

/** One connection's handle on the node's fair queue. */
export interface CommandFlow {
  /** How long the connection has been throttled, in ms. */
  readonly heldMs: number
  /** Sets the token that the connection authenticated with, or null if it has none. */
  useToken(token: string | null): void
  /**
   * Called before each command. If it returns false, the connection must not start a command until its `resume` callback is called, in a
   * later turn of the event loop.
   */
  mayBegin(): boolean
  /** Records that a command has started. Returns the current accounting period, which must be passed to `end`. */
  begin(cost: number): number
  /** Must be called once for each `begin`, even after `close`. */
  end(cost: number, period: number): void
  /** Stops waiting in the fair queue, without calling `resume`. */
  close(): void
}

/** Opens the flow for a connection from `address`. Returns null if the node has not started yet. */
export type OpenFlow = (address: string, resume: () => void) => CommandFlow | null
