// The low-level client methods that only the Redis port uses (docs/internals/redis-port.md, "Order").
import type { CommandBody, Result } from './command.ts'
import type { Program, ProgramResult } from './program.ts'
import type { Value } from './value.ts'

export interface RawClient {
  /** Reads a key linearizably. Resolves with the stored, undecoded value, or with null if `get` would miss. */
  getRaw(key: Uint8Array): Promise<Value | null>
  /**
   * Applies commands to one key, in order and in one log entry, and resolves with the result of each. The commands are retried as a unit,
   * and an error applies to all of them. The caller must validate the values and keep the commands within the limits of one section.
   */
  writeInOrder(key: Uint8Array, commands: readonly CommandBody[]): Promise<readonly Result[]>
  /**
   * Runs a program at its shard's leader, exactly once. Resolves with null, having done nothing, if the cluster's level or a node's release
   * is too old for programs. A writing program with `raisesLevel` or in a pinned database raises the level instead, or rejects with `MIXED_VERSIONS`. The caller
   * must not modify the program's bytes until the promise settles.
   */
  runProgram(program: Program): Promise<ProgramResult | null>
}
