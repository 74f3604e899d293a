// Runs a recording offline, and compares the result with the recorded one.
import { type RaftImage, raftFromImage } from '@quorate/raft'
import { isDeepStrictEqual } from 'node:util'
import type { CoreRecording, MachineEnd, Recording } from './recording.ts'
import { replayedStore, runMachine } from './run-machine.ts'

/** The result of {@link replayRecording}. */
export interface Replay {
  /** The replay of Raft. */
  readonly core: {
    readonly inputs: number
    /** State of Raft after the last input. */
    readonly end: RaftImage | null
    /** The invariant that an input broke, or null. */
    readonly broken: string | null
    readonly same: boolean
  }
  /** The replay of the state machine; null if it was not recorded. */
  readonly machine:
    | (MachineEnd & {
        readonly entries: number
        readonly same: boolean
        /** True if the live state machine had the same hash. Any error then came from the disk or the log, not from memory. */
        readonly asLive: boolean
      })
    | null
  /** True if the replay reproduced all recorded results. */
  readonly same: boolean
}

/** Replays a recording. Rejects with a `BadRecordingError` if it is inconsistent. */
export async function replayRecording(recording: Recording): Promise<Replay> {
  const core = replayCore(recording.core)
  const { machine: recorded, group } = recording
  if (recorded === null) return { core, machine: null, same: core.same }
  const end = await runMachine(group, recorded, replayedStore(recorded.reads), async () => {})
  const machine = {
    ...end,
    entries: recorded.entries.length,
    same: isDeepStrictEqual(end, recorded.end),
    asLive: recorded.live === end.stateHash,
  }
  return { core, machine, same: core.same && machine.same }
}

function replayCore({ image, inputs, end, broken }: CoreRecording): Replay['core'] {
  const raft = raftFromImage(image)
  const count = inputs.length
  for (const input of inputs) {
    try {
      raft.step(input)
    } catch (error) {
      const message = String(error)
      return { inputs: count, end: null, broken: message, same: message === broken }
    }
  }
  const reached = raft.image()
  return { inputs: count, end: reached, broken: null, same: isDeepStrictEqual(reached, end) }
}
