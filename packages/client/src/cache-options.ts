// The dependencies and settings of a `QuorateCache`. A keyspace may have its own settings, but uses the same dependencies.
import type { Admin } from './api/admin.ts'
import type { Consistency, RetryInvalidations } from './api/options.ts'
import type { PendingWork } from './calls/pending-work.ts'
import type { DeadlineScopes } from './compound/deadline-scope.ts'
import type { UpdateQueue } from './compound/update-queue.ts'
import type { CallDispatcher } from './dispatch/call-dispatcher.ts'
import type { NearCacheReader } from './dispatch/near-cache-reader.ts'
import type { UserOperations } from './dispatch/user-operations.ts'
import type { Waiters } from './fill/waiters.ts'
import type { Locks } from './locks/locks.ts'
import type { Events } from './observe/events.ts'
import type { Topology } from './route/topology.ts'
import type { ClientRuntime } from './runtime.ts'
import type { InvalidationRetries } from './tags/invalidation-retries.ts'
import type { TagScope } from './tags/tag-scope.ts'
import { withBuffers } from './values/buffers.ts'
import { type DecodePolicy, withFrozen } from './values/cached-value.ts'
import type { ValueSettings } from './values/settings.ts'
import { isBuiltIn, withOwnBytes } from './values/value.ts'
import type { WatchRegistry } from './watch/watch-registry.ts'

export interface QuorateCacheOptions extends ValueSettings {
  readonly runtime: ClientRuntime
  readonly calls: CallDispatcher
  readonly topology: Topology
  readonly operations: UserOperations
  readonly events: Events
  readonly work: PendingWork
  readonly scopes: DeadlineScopes
  readonly waiters: Waiters
  readonly locks: Locks
  readonly queue: UpdateQueue
  readonly watches: WatchRegistry
  readonly admin: Admin
  /** The consistency of reads that do not specify their own. */
  readonly consistency: Consistency
  /** Whether reads use the client's near cache, if it has one. */
  readonly isNear: boolean
  readonly isFrozen: boolean
  readonly memory: NearCacheReader | null
  readonly tagScope: TagScope
  readonly retries: InvalidationRetries
  readonly retryInvalidations: RetryInvalidations
  /** The tags of a keyspace; undefined without that option. */
  readonly tags: readonly string[] | undefined
  readonly timeoutMs: number
}

export function decodePolicyOf({ codec, bytes, isFrozen }: QuorateCacheOptions): DecodePolicy {
  const canClone = isBuiltIn(codec)
  const plain = withOwnBytes(codec)
  const decoding = bytes === 'buffer' ? withBuffers(plain, canClone) : plain
  return { codec: isFrozen ? withFrozen(decoding, canClone) : decoding, isFrozen, canClone }
}
