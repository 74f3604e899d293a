// The dependencies and settings of the write-ahead log.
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
  /**
   * Called when the log has moved on to a new segment and is synced up to `position`. The host must persist that position outside the log.
   */
  readonly onSegment: (position: LogPosition) => void
  /** Called when the disk is full, to free the reserved space. Returns false if the reserve was already freed. */
  readonly releaseSpace: () => boolean
  /** Called when there is no space to preallocate the next segment, before the log actually needs that segment. */
  readonly onLowSpace: () => void
}
