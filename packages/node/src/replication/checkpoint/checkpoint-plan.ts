// Divides a checkpoint into steps, and a step into batches. A replica is never divided, because its rows and its head must be written
// atomically.
//
// A checkpoint at full speed takes the CPU and the disk from requests, and at the same moment on all replicas. The steps spread that work,
// as PostgreSQL's `checkpoint_completion_target` does. Each step freezes its own replicas, so waiting keeps no old changes in memory.
//
// All replicas are written at once if a caller such as a snapshot waits, if memory or disk is full, or if the next checkpoint is already
// due.
import type { NodeSettings } from '../../base/settings.ts'

type Settings = Pick<NodeSettings, 'checkpointLogBytes' | 'checkpointMsMax'>

export interface CheckpointStep {
  readonly groups: ReadonlySet<number>
  /** The step is due this long after the checkpoint's beginning. */
  readonly afterMs: number
}

/**
 * A checkpoint of the usual size is written in about this many batches. LevelDB doubles a batch's memory whenever the batch is full, and
 * copying a batch of 64 MiB or more would block the event loop for over 100 ms.
 */
const BATCHES_PER_CHECKPOINT = 8
/** Replicas share a step up to at least this fraction of the usual checkpoint (1 MiB), because each step costs a sync. */
const STEP_FRACTION_MIN = 1 / 64
/** The steps take this fraction of the time between two checkpoints. The rest is left for LevelDB's flush, and for a rising load. */
const SPREAD_FRACTION = 1 / 2

/** `elapsedMs` is the time since the previous checkpoint began. */
export function planSteps(
  changed: readonly { readonly group: number; readonly bytes: number }[],
  elapsedMs: number,
  { checkpointLogBytes, checkpointMsMax }: Settings,
): CheckpointStep[] {
  const changedBytes = changed.reduce((sum, { bytes }) => sum + bytes, 0)
  const stepBytes = Math.max(changedBytes / BATCHES_PER_CHECKPOINT, checkpointLogBytes * STEP_FRACTION_MIN)
  const spreadMs = Math.min(elapsedMs, checkpointMsMax) * SPREAD_FRACTION
  return divide(changed, stepBytes).map((replicas, at, steps) => ({
    groups: new Set(replicas.map(({ group }) => group)),
    afterMs: (spreadMs * at) / steps.length,
  }))
}

export function inBatches<T extends { readonly bytes: number }>(
  replicas: readonly T[],
  settings: Settings,
): T[][] {
  return divide(replicas, settings.checkpointLogBytes / BATCHES_PER_CHECKPOINT)
}

/** Only a part with a single replica can exceed `bytesMax`. */
function divide<T extends { readonly bytes: number }>(replicas: readonly T[], bytesMax: number): T[][] {
  const parts: T[][] = []
  let bytes = 0
  for (const replica of replicas) {
    const last = parts.at(-1)
    bytes += replica.bytes
    if (last !== undefined && bytes <= bytesMax) last.push(replica)
    else {
      parts.push([replica])
      bytes = replica.bytes
    }
  }
  return parts
}
