// The watches of one client.
import { keyKindOf, type KeyWatch, type KindWatch, namesWholeCache, QuorateError } from '@quorate/protocol'
import { argumentInvalid } from '../api/argument-invalid.ts'
import { type DatabaseAccess, IN_DATABASE, type InDatabaseOption } from '../api/in-database.ts'
import { keyBytes, keyText, prefixBytes } from '../api/key.ts'
import type { Key } from '../api/options.ts'
import { checkedTarget, type Watch, type WatchOptions, type WatchTarget } from '../api/watch.ts'
import { clientClosed } from '../calls/failures.ts'
import type { UserOperations } from '../dispatch/user-operations.ts'
import { withoutContext } from '../observe/async-context.ts'
import type { Events } from '../observe/events.ts'
import { onAbort } from '../time/abort-listeners.ts'
import { isBytes } from '../values/realm.ts'
import { checkedOnUnreadable } from '../api/unreadable.ts'
import { parseCursor } from './cursor.ts'
import type { StreamDeps } from './shard-stream.ts'
import { WatchRun, type WatchSpec } from './watch-run.ts'

export interface WatchRegistryDeps extends StreamDeps {
  readonly operations: Pick<UserOperations, 'page'>
  readonly events: Pick<Events, 'on' | 'emit'>
}

interface WatchKind {
  readonly keysOnly?: boolean
  readonly showsTagState?: boolean
  /** The Redis ports watch the stored keys of all stores at once. */
  readonly isInAllStores?: boolean
  readonly database?: DatabaseAccess | undefined
}

export class WatchRegistry {
  readonly #deps: WatchRegistryDeps
  /** The active watches, each with a function that removes its listeners. */
  readonly #runs = new Map<WatchRun, () => void>()
  #isClosed = false

  constructor(deps: WatchRegistryDeps) {
    this.#deps = deps
  }

  /** @throws QuorateError `ARGUMENT_INVALID` or `KEY_INVALID`, `not-done`. */
  open(
    target: WatchTarget<Key>,
    options: WatchOptions,
    reads: WatchSpec['entries'],
    { keysOnly = false, showsTagState = false, isInAllStores = false, database }: WatchKind = {},
  ): WatchRun {
    const { name, isPrefix } = checkedTarget(target)
    const { current = false, renewals = false, signal } = options
    if (typeof current !== 'boolean' || typeof renewals !== 'boolean')
      throw argumentInvalid('current and renewals must be true or false')
    const filter = { key: isPrefix ? prefixBytes(name) : keyBytes(name), isPrefix, renewals, keysOnly }
    const cursor = options.cursor === undefined ? null : parseCursor(options.cursor, filter)
    const keyOf = isBytes(name) ? (key: Uint8Array): Key => key : keyText
    const { operations, events } = this.#deps
    const onUnreadableChange = checkedOnUnreadable(options)
    // By default, a prefix watch reports an undecodable entry in its initial scan and continues. Failing would hide all other entries,
    // because no cursor can skip the bad one. A single-key watch fails instead, so that its key does not appear to be missing.
    const emit = (error: QuorateError): void => events.emit('error', { error })
    const onUnreadableEntry = onUnreadableChange ?? (filter.isPrefix ? emit : undefined)
    // A watch starts its operations from the callbacks of a socket, whose context is that of the call which happened to open it.
    const entries: WatchSpec['entries'] = {
      valueOf: (key, value) => reads.valueOf(key, value),
      isVisible: (entry, t) => withoutContext(() => reads.isVisible(entry, t)),
      dependencyOf: (entry, t) => reads.dependencyOf?.(entry, t) ?? null,
    }
    const inDatabase: InDatabaseOption = { [IN_DATABASE]: database }
    const isCacheOnly = namesWholeCache(filter.key) && !isInAllStores
    const run = new WatchRun(
      {
        filter,
        current,
        cursor,
        keyOf,
        entries,
        showsTagState,
        isCacheOnly,
        onUnreadableEntry,
        onUnreadableChange,
      },
      {
        ...this.#deps,
        page: (spec, abort) => withoutContext(() => operations.page(spec, { signal: abort, ...inDatabase })),
        watchState: this.#watchState,
        ended: this.#ended,
      },
    )
    const aborted = (): void =>
      run.stop(new QuorateError('ABORTED', 'not-done', 'the watch was aborted', { cause: signal?.reason }))
    if (this.#isClosed) run.failed(closed())
    else if (signal?.aborted === true) aborted()
    else {
      const stops = [events.on('topology', run.poll), events.on('replaced', run.poll)]
      if (signal !== undefined) stops.push(onAbort(signal, aborted))
      this.#runs.set(run, () => {
        for (const stop of stops) stop()
      })
      run.poll()
    }
    return run
  }

  openKeys(prefix: Uint8Array): KeyWatch {
    // The cast is safe, because a watch that is given bytes emits keys as bytes.
    return this.open(
      { prefix },
      { renewals: true },
      { valueOf: () => null, isVisible: () => true },
      { keysOnly: true, isInAllStores: true },
    ) as KeyWatch
  }

  openKinds(prefix: Uint8Array): KindWatch {
    return this.open(
      { prefix },
      {},
      { valueOf: keyKindOf, isVisible: () => true },
      { isInAllStores: true },
    ) as KindWatch
  }

  close(): void {
    this.#isClosed = true
    for (const run of this.#runs.keys()) run.stop(closed())
  }

  // The cast is safe, because a watch that is given text emits keys as text.
  readonly #watchState = (prefix: string): Watch =>
    this.open(
      { prefix },
      {},
      { valueOf: () => null, isVisible: () => true },
      { keysOnly: true, showsTagState: true },
    ) as Watch

  readonly #ended = (run: WatchRun): void => {
    this.#runs.get(run)?.()
    this.#runs.delete(run)
  }
}

const closed = (): QuorateError => new QuorateError(clientClosed.code, 'not-done', clientClosed.message)
