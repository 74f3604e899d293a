// Several commands on one key that form one operation.
import type { Answer, CommandBody } from '@quorate/protocol'

/**
 * A command with others on the same key in front of it, such as the `set` that creates the count of an `incr` with a `ttl`. They travel in
 * one section in every attempt. The shard applies them in their order in one step at one time, so nothing expires, is evicted or is written
 * by others between them; and all are executed, repeated and refused as one.
 */
export type CommandSequence = CommandBody & { readonly before: PrecedingCommands }

export interface PrecedingCommands {
  readonly commands: readonly CommandBody[]
  /** Set just before the call gets the answer to its last command. */
  answers: readonly Answer[]
}
