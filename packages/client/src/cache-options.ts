// The dependencies and settings of a `QuorateCache`. A keyspace or a database may have its own settings, but uses the same dependencies.
import type { Admin } from './api/admin.ts'
import type { Duration } from './api/duration.ts'
import { IS_ADAPTER } from './api/for-adapter.ts'
import type { DatabaseAccess } from './api/in-database.ts'
import type { KeyspaceOptions } from './api/keyspace.ts'
import { checkedFlag, type Consistency, type RetryInvalidations } from './api/options.ts'
import { checkedConsistency } from './api/read-options.ts'
import { checkedRetryInvalidations, checkedTagScope, NO_TAGS, withTags } from './api/tags.ts'
import type { PendingWork } from './calls/pending-work.ts'
import type { Closing } from './closing.ts'
import type { DeadlineScopes } from './compound/deadline-scope.ts'
import type { CallDispatcher } from './dispatch/call-dispatcher.ts'
import type { NearCacheReader } from './dispatch/near-cache-reader.ts'
import type { KeyOperations, UserOperations } from './dispatch/user-operations.ts'
import type { Waiters } from './fill/waiters.ts'
import type { Locks } from './locks/locks.ts'
import type { Events } from './observe/events.ts'
import type { RemovalRetries } from './removals/removal-retries.ts'
import type { Topology } from './route/topology.ts'
import type { ClientRuntime } from './runtime.ts'
import type { InvalidationRetries } from './tags/invalidation-retries.ts'
import { TagScope } from './tags/tag-scope.ts'
import { withBuffers } from './values/buffers.ts'
import { type DecodePolicy, withFrozen } from './values/cached-value.ts'
import { type ValueSettings, valueSettings } from './values/settings.ts'
import { isBuiltIn, withOwnBytes } from './values/value.ts'
import type { WatchRegistry } from './watch/watch-registry.ts'
import type { Transactions } from './transactions/transactions.ts'

export interface QuorateCacheOptions extends ValueSettings {
  readonly runtime: ClientRuntime
  readonly calls: CallDispatcher
  readonly topology: Topology
  /** Runs the operations on the user's keys. In a database, it pins their writes. */
  readonly operations: KeyOperations
  /** Runs the operations on the state of tags, batches and programs, which are the same in a database. */
  readonly clientOperations: UserOperations
  /** Undefined outside a database. */
  readonly database: DatabaseAccess | undefined
  readonly events: Events
  readonly work: PendingWork
  readonly closing: Closing
  /** Whether the calls are steps of an adapter's calls, which run while the client closes. */
  readonly isAdapter: boolean
  readonly scopes: DeadlineScopes
  readonly waiters: Waiters
  readonly locks: Locks
  readonly transactions: Transactions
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
  readonly removals: RemovalRetries
  readonly retryInvalidations: RetryInvalidations
  /** The tags of a keyspace; undefined without that option. */
  readonly tags: readonly string[] | undefined
  readonly timeoutMs: number
}

/**
 * Returns the options of a keyspace in a cache, or `outer` itself if none differs.
 * @throws QuorateError `ARGUMENT_INVALID`, `not-done`.
 */
export function keyspaceOptionsOf(
  outer: QuorateCacheOptions,
  options: KeyspaceOptions<Duration>,
): QuorateCacheOptions {
  const { consistency, near = true, frozen = false, tags, tagScope } = options
  const inherited = outer.retryInvalidations
  // The entries of another scope may lack the client's overflow tag.
  const isSameScope = tagScope === undefined || tagScope === outer.tagScope.name
  const own = {
    ...valueSettings(options, outer),
    consistency: checkedConsistency(consistency, outer.consistency),
    isNear: checkedFlag(near, 'near'),
    isFrozen: checkedFlag(frozen, 'frozen'),
    isAdapter: IS_ADAPTER in options,
    tags: tags === undefined ? undefined : withTags(NO_TAGS, tags),
    tagScope:
      tagScope === undefined
        ? outer.tagScope
        : new TagScope(checkedTagScope(tagScope), { ...outer, operations: outer.clientOperations }),
    retryInvalidations: checkedRetryInvalidations(
      options.retryInvalidations,
      isSameScope ? inherited : inherited !== false,
    ),
  }
  const isSame = Object.entries(own).every(([name, value]) => outer[name as keyof typeof own] === value)
  return isSame ? outer : { ...outer, ...own }
}

export function decodePolicyOf({ codec, bytes, isFrozen }: QuorateCacheOptions): DecodePolicy {
  const canClone = isBuiltIn(codec)
  const plain = withOwnBytes(codec)
  const decoding = bytes === 'buffer' ? withBuffers(plain, canClone) : plain
  return { codec: isFrozen ? withFrozen(decoding, canClone) : decoding, isFrozen, canClone }
}
