// The interface that commands work with: a client of Quorate, or a pending transaction.
import type { Cache, ConditionalResult, Entry, OperationOptions } from '@quorate/client'

export interface StoreOptions {
  readonly ttl?: number
  /** The entry stays when memory runs short. */
  readonly evict?: false
  readonly signal?: AbortSignal
  readonly ifAbsent?: boolean
  readonly ifPresent?: boolean
  readonly ifVersion?: number
}

/** The part of a client of Quorate with which commands work. */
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

/** A key with the version that somebody depends on. */
export interface WatchedKey {
  readonly key: Buffer
  readonly version: number
  /** The key was missing, and was given this version for the watch alone. */
  readonly hasPlaceholder: boolean
}

export type Watched = ReadonlyMap<string, WatchedKey>
