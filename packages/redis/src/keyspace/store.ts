// The storage interface that commands use. Both the Quorate client and a pending transaction implement it.
import type { Cache, ConditionalResult, Entry, OperationOptions } from '@quorate/client'

export interface StoreOptions {
  readonly ttl?: number
  /** If false, the entry is exempt from eviction. */
  readonly evict?: false
  readonly signal?: AbortSignal
  readonly ifAbsent?: boolean
  readonly ifPresent?: boolean
  readonly ifVersion?: number
}

/** The subset of the Quorate client that commands use. */
export interface Store extends Pick<Cache, 'scan' | 'transact'>, Partial<Pick<Cache, 'shardMap' | 'status'>> {
  get(key: Buffer): Promise<unknown>
  getEntry(key: Buffer, options?: Pick<OperationOptions, 'observer'>): Promise<Entry | undefined>
  getMany(keys: readonly Buffer[]): Promise<Map<Buffer, unknown>>
  set(key: Buffer, value: unknown): Promise<ConditionalResult>
  set(key: Buffer, value: unknown, options: StoreOptions): Promise<ConditionalResult>
  del(key: Buffer): Promise<boolean>
  del(key: Buffer, condition: StoreOptions): Promise<ConditionalResult>
  delMany(keys: readonly Buffer[]): Promise<Map<Buffer, unknown>>
  touch(key: Buffer, ttl: number): Promise<boolean>
  incr(key: Buffer, by: number): Promise<number>
}

/** A key with the version that it had at WATCH. */
export interface WatchedKey {
  readonly key: Buffer
  readonly version: number
  /** True if the key was missing, and WATCH wrote a placeholder to give it a version. */
  readonly hasPlaceholder: boolean
}

export type Watched = ReadonlyMap<string, WatchedKey>
