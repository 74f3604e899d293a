// Implements `scan`: hides the entries that a read would miss, fetches large values, and decodes (docs/guide/consistency.md, "Scans").
import {
  ALL_STORES,
  type AllStoresOption,
  namesWholeCache,
  READ_AHEAD,
  type ReadAheadOption,
  slotOfPrefix,
  startsWith,
} from '@quorate/protocol'
import { argumentInvalid } from './api/argument-invalid.ts'
import type { Duration } from './api/duration.ts'
import { keyText, prefixBytes } from './api/key.ts'
import { namedError } from './api/named-error.ts'
import { checkedLimit, checkedSlots, checkedTimeout, type Key, type ScanOptions } from './api/options.ts'
import { expiryOf, type Scanned } from './api/results.ts'
import { checkedOnUnreadable, decodedKey, reportUnreadable, withKey } from './api/unreadable.ts'
import type { QuorateCacheOptions } from './cache-options.ts'
import { isUncacheable } from './calls/failures.ts'
import { outerDependencies } from './fill/recursion-guard.ts'
import { afterEarlier } from './after-earlier.ts'
import { cachePageOf } from './scan/cache-page.ts'
import { scanEntries } from './scan/scan.ts'
import type { TaggedReads } from './tagged-reads.ts'
import { isBytes } from './values/realm.ts'

/** @throws QuorateError `KEY_INVALID` or `ARGUMENT_INVALID`, before the iteration begins. */
export function scanValues(
  deps: QuorateCacheOptions,
  reads: TaggedReads,
  prefix: Key,
  options: ScanOptions<Duration> & ReadAheadOption & AllStoresOption,
): AsyncGenerator<Scanned<unknown, Key>, void, undefined> {
  const { operations, clientOperations, topology, timeoutMs, closing, isAdapter } = deps
  checkedTimeout(options.timeout, timeoutMs)
  const onUnreadable = checkedOnUnreadable(options)
  const nameOf = isBytes(prefix) ? (key: Uint8Array): Key => key : keyText
  const dependent = outerDependencies()
  const refusal = isAdapter ? null : closing.refusal()
  const bytes = prefixBytes(prefix)
  const isCacheOnly = namesWholeCache(bytes) && options[ALL_STORES] !== true
  let isFirst = true
  return scanEntries({
    prefix: bytes,
    after: checkedBound(options.after, 'after', bytes),
    before: checkedBound(options.before, 'before', bytes),
    limit: checkedLimit(options.limit),
    slots: checkedSlots(options.slots),
    readAhead: options[READ_AHEAD],
    topology,
    fetchPage: async (request) => {
      try {
        if (refusal !== null) throw refusal
        const earlier = isFirst ? clientOperations.order.afterWritesUnder(request.prefix) : null
        isFirst = false
        const page = await afterEarlier(deps, earlier, options, (rest) => operations.page(request, rest))
        return await reads.visiblePage(isCacheOnly ? cachePageOf(page) : page, options)
      } catch (error) {
        throw namedError(error, 'scan', prefix)
      }
    },
    fetchLarge: (head) =>
      reads.visibleLarge(head, options).catch((error: unknown) => {
        if (!isUncacheable(error)) throw namedError(error, 'scan', prefix)
        reportUnreadable(
          withKey(error, head.key),
          'scan',
          decodedKey(head.key, nameOf) ?? head.key,
          onUnreadable,
        )
        return null
      }),
    toItem: ({ key, version, value: stored, expiresAt, pinned }, t) => {
      try {
        const value = reads.valueOf(key, stored, dependent)
        if (value === undefined) return undefined
        return {
          key: nameOf(key),
          value,
          version,
          ...expiryOf(expiresAt, t),
          ...(pinned && { evict: false }),
        }
      } catch (error) {
        reportUnreadable(error, 'scan', decodedKey(key, nameOf) ?? key, onUnreadable)
        return undefined
      }
    },
  })
}

function checkedBound(
  bound: Key | undefined,
  name: 'after' | 'before',
  prefix: Uint8Array,
): Uint8Array | undefined {
  // A cursor that has passed through JSON is null for the first page.
  if (bound === undefined || bound === null) return undefined
  if (slotOfPrefix(prefix) === null)
    throw argumentInvalid(
      `scan takes ${name} only for a prefix whose keys are in one slot, because slots have no common order`,
      "scan a database, as in cache.database(0).scan('order:'), or put a hash tag into the prefix, as in '{ada}order:'",
    )
  const bytes = prefixBytes(bound)
  // A part of a key, such as an id, would silently select everything or nothing.
  if (!startsWith(bytes, prefix))
    throw argumentInvalid(
      `${name} must begin with the prefix of the scan`,
      'pass a whole key, as the scan returns it',
    )
  return bytes
}
