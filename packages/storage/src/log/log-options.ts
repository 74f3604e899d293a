// What the log needs from its surroundings.
import type { Clock, Disk, Timers } from '@quorate/runtime'
import type { LogPosition } from './log.ts'

export interface LogOptions {
  readonly disk: Disk
  readonly clock: Clock
  readonly timers: Timers
  /** The directory of the segments. */
  readonly directory: string
  readonly segmentBytes: number
  readonly retainBytes: number
  readonly onSynced: (ticket: number, position: LogPosition) => void
  readonly onFailure: (error: Error) => void
  /** The log goes on in a new segment and is synced up to `position`, which has to be remembered outside of the log. */
  readonly onSegment: (position: LogPosition) => void
  /** Frees the space that was reserved for this moment; false if nothing was left. */
  readonly releaseSpace: () => boolean
  /** There is no room for the next segment, which is not needed yet. */
  readonly onLowSpace: () => void
}
