// What requests cost, and the interface between the port for Redis clients and the shares of its node (docs/internals/node.md, "Shares").
// The unit of cost is about the time of one small operation in a batch.

/** A request takes several times as long as one more operation in it. */
const REQUEST_COST = 4
/** A cluster logs, replicates and stores this many bytes in about the time of one small operation. */
const BYTES_PER_UNIT = 256
/** The port for Redis clients parses and answers each command on its own, in the node's thread. */
const REDIS_COMMAND_COST = 3

/** `bytes` are those of the request, and those that its answer is expected to have. */
export const requestCost = (operations: number, bytes: number): number =>
  REQUEST_COST + operations + Math.floor(bytes / BYTES_PER_UNIT)

/** `argCount` counts the name and the arguments. `bytes` are those of the command, and those that its reply is expected to have. */
export const redisCommandCost = (argCount: number, bytes: number): number =>
  REDIS_COMMAND_COST + Math.floor(argCount / 2) + Math.floor(bytes / BYTES_PER_UNIT)

/** The share of one connection. */
export interface CommandFlow {
  /** For how long the connection has waited for its share, ms. */
  readonly heldMs: number
  /** Sets the secret that the connection has shown; null for none. */
  useToken(token: string | null): void
  /** Asked before each command. After false, the connection begins nothing until its `resume` is called, in a later turn. */
  mayBegin(): boolean
  /** Counts a command, and returns the period that `end` needs. */
  begin(cost: number): number
  /** Called once for each `begin`, also after `close`. */
  end(cost: number, period: number): void
  /** Ends a wait without a call of `resume`. */
  close(): void
}

/** Opens the share of a connection from this address. Returns null while the node has not started. */
export type OpenFlow = (address: string, resume: () => void) => CommandFlow | null
