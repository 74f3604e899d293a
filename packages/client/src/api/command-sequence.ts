// Types for an operation that consists of several commands on one key.
import type { Answer, CommandBody } from '@quorate/protocol'

/**
 * A command that is preceded by other commands on the same key, such as the `set` that creates the counter for an `incr` with a `ttl`.
 * Every attempt sends them all in one request section. The shard applies them in order, atomically and at the same timestamp, so no expiry,
 * eviction or other write can come between them. They are executed, retried and refused as a unit.
 */
export type CommandSequence = CommandBody & { readonly before: PrecedingCommands }

export interface PrecedingCommands {
  readonly commands: readonly CommandBody[]
  /** The answers to `commands`. Set just before the call receives the answer to its final command. */
  answers: readonly Answer[]
}
