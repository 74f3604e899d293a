// What a request costs a cluster, in the unit of shares: about the time of one small operation in a batch.

/** A request takes several times as long as one more operation in it. */
const REQUEST_COST = 4
/** A cluster logs, replicates and stores this many bytes in about the time of one small operation. */
const BYTES_PER_UNIT = 256
/** The port for Redis clients parses and answers each command on its own, in the node's thread. */
const REDIS_COMMAND_COST = 8

/** `bytes` are those of the request, and those that its answer is expected to have. */
export const requestCost = (operations: number, bytes: number): number =>
  REQUEST_COST + operations + Math.floor(bytes / BYTES_PER_UNIT)

export const redisCommandCost = (words: number, bytes: number): number =>
  REDIS_COMMAND_COST + Math.floor(words / 2) + Math.floor(bytes / BYTES_PER_UNIT)
