// The part of the Quorate client that commands use.
import type { Cache } from '@quorate/client'
import type { RawClient } from '@quorate/protocol'

export interface Store
  extends
    Pick<Cache, 'get' | 'getEntry' | 'set' | 'del' | 'delMany' | 'transact'>,
    Partial<Pick<Cache, 'shardMap' | 'status'>>,
    Pick<RawClient, 'runProgram' | 'scanKeys' | 'countKeys'> {}

/** A key with the version that it had at WATCH. */
export interface WatchedKey {
  readonly key: Buffer
  readonly version: number
  /** True if the key was missing, and WATCH wrote a placeholder to give it a version. */
  readonly hasPlaceholder: boolean
}

export type Watched = ReadonlyMap<string, WatchedKey>
