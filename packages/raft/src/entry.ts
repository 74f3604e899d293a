import type { Configuration } from './configuration.ts'

/** The metadata of a log entry, which is all that the core sees. The host keeps the payload. */
export interface EntryMeta {
  /** Indexes start at 1 and have no gaps. */
  readonly index: number
  readonly term: number
  /** Size of the encoded payload, for the limits on appends in flight and on uncommitted bytes. */
  readonly bytes: number
  /** Present only in configuration entries; in force as soon as the entry is in the log (dissertation 4.1). */
  readonly configuration?: Configuration
}
