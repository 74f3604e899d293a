// The part of a client that only the port for Redis clients uses (docs/internals/redis-port.md, "Order").
import type { CommandBody, Result } from './command.ts'
import type { Value } from './value.ts'

export interface RawClient {
  /** Reads a key linearizably, and resolves with its value as it is stored; with null if `get` would find none. */
  getRaw(key: Uint8Array): Promise<Value | null>
  /**
   * Applies commands to one key in their order, in one log entry, and resolves with the result of each. They are retried together, and an
   * error holds for all of them. The caller checks the values, and keeps the commands within the limits of one section.
   */
  writeInOrder(key: Uint8Array, commands: readonly CommandBody[]): Promise<readonly Result[]>
}
