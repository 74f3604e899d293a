// The part of a client with which a cluster is inspected.
import type { Admin, NodeReport, ReadOptions, Scanned, ScanOptions, ShardMap, Entry } from '@quorate/client'

export interface CallOptions {
  /** The timeout for the whole operation in ms, including retries. */
  readonly timeout: number
  readonly signal: AbortSignal
}

export type InspectedEntry = Scanned<unknown, Uint8Array>

export interface InspectedClient {
  readonly admin: Admin
  getEntry(
    key: string,
    options: CallOptions & Pick<ReadOptions, 'consistency' | 'maxAge'>,
  ): Promise<CacheEntry | undefined>
  scan(
    prefix: Uint8Array,
    options: CallOptions & Pick<ScanOptions, 'limit' | 'slots'>,
  ): AsyncIterable<InspectedEntry>
  shardMap(): ShardMap
  status(options: CallOptions): Promise<readonly NodeReport[]>
  close(options?: { readonly timeout: number }): Promise<void>
}

export type CacheEntry = Pick<Entry, 'value' | 'version'> &
  Partial<Pick<Entry, 'expiresAt' | 'ttl' | 'age' | 'tags'>>
