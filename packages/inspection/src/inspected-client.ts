// The part of a client with which a cluster is inspected.
import type { Admin, NodeReport, Scanned, ScanOptions, ShardMap } from '@quorate/client'

export interface CallOptions {
  /** The timeout for the whole operation in ms, including retries. */
  readonly timeout: number
  readonly signal: AbortSignal
}

export type ScannedKey = Scanned<unknown, Uint8Array>

export interface InspectedClient {
  readonly admin: Admin
  scan(
    prefix: Uint8Array,
    options: CallOptions & Pick<ScanOptions, 'limit' | 'slots'>,
  ): AsyncIterable<ScannedKey>
  shardMap(): ShardMap
  status(options: CallOptions): Promise<readonly NodeReport[]>
}
