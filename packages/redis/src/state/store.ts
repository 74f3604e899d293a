// The part of the Quorate client that commands use.
import type { Cache, OperationOptions } from '@quorate/client'
import { type AbortCheck, type AbortOption, IS_ABORTED, type RawClient } from '@quorate/protocol'

export interface Store
  extends
    Pick<Cache, 'get' | 'getEntry' | 'set' | 'del' | 'delMany'>,
    Partial<Pick<Cache, 'shardMap' | 'status'>>,
    Pick<RawClient, 'runProgram' | 'scanKeys' | 'countKeys' | 'watchKinds'> {}

/** Returns the options of a write that makes no further attempt once `isAborted` returns true. */
export const unless = (isAborted: AbortCheck): OperationOptions & AbortOption => ({ [IS_ABORTED]: isAborted })

/** A key with the version that it had at WATCH. */
export interface WatchedKey {
  readonly key: Buffer
  readonly version: number
  /** True if WATCH wrote a placeholder to give the missing key a version, and the key may still hold it. */
  readonly hasPlaceholder: boolean
}

export type Watched = ReadonlyMap<string, WatchedKey>
