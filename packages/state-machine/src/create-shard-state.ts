// Creates the state of a shard, new or from a checkpoint.
import { ShardMachine } from './shard-machine.ts'
import type { ShardCheckpoint, ShardState, ShardStateOptions } from './shard-state.ts'

/** Creates a shard to which nothing has been applied: it has no session, and every slot is in state `none`. */
export function createShardState(group: number, options: ShardStateOptions = {}): ShardState {
  return new ShardMachine(group, options)
}

/** Restores a shard from a checkpoint. Throws `BadStateError` if the checkpoint's head and rows are corrupt or inconsistent. */
export function restoreShardState(
  group: number,
  checkpoint: ShardCheckpoint,
  options: ShardStateOptions = {},
): ShardState {
  const machine = new ShardMachine(group, options)
  machine.restore(checkpoint)
  return machine
}
