// Keeps a client's failed removals of keys, and repeats them until the cluster confirms them (docs/internals/tags.md, "Failed removals").
//
// A repeat may arrive at any later time, when the key holds another client's counter, session or claim. It therefore has `ifLoaded`, and
// can cause nothing worse than a miss. An adapter, which knows what its key holds, may name another target.
import {
  type CommandBody,
  type GroupId,
  KeyMap,
  QuorateError,
  type RemovalTarget,
  slotOf,
} from '@quorate/protocol'
import { IS_REPEAT } from '../api/is-repeat.ts'
import { keyBytes, ownKey } from '../api/key.ts'
import type { Key, OperationOptions } from '../api/options.ts'
import { isUnavailable } from '../api/unavailable.ts'
import { RetryLoop } from '../compound/retry-loop.ts'
import type { KeyOperations } from '../dispatch/user-operations.ts'
import { PENDING_KEYS_MAX, REPEATED_KEYS_MAX } from '../limits.ts'
import { nearName } from '../near/near-cache.ts'
import type { Events } from '../observe/events.ts'
import type { KeyQueues } from '../calls/key-queues.ts'
import type { Topology } from '../route/topology.ts'
import type { ClientRuntime } from '../runtime.ts'
import { isBytes } from '../values/realm.ts'
import {
  keptRemovalError,
  lostRemovalsError,
  refusedRemovalError,
  removalOverflowError,
  rewrittenError,
} from './removal-errors.ts'

const DEL_IF_LOADED: CommandBody = { op: 'del', condition: { type: 'always' }, ifLoaded: true }

function repeatOf(target: RemovalTarget): CommandBody {
  if (target === 'loaded') return DEL_IF_LOADED
  return {
    op: 'del',
    condition: target === 'any' ? { type: 'always' } : { type: 'ifVersion', version: target },
  }
}

export interface RemovalRetriesDeps {
  readonly runtime: Pick<ClientRuntime, 'timers' | 'random'>
  readonly topology: Topology
  readonly order: KeyQueues
  readonly events: Events
}

export interface PendingRemoval {
  readonly name: string
  readonly key: Key
  /** Sends the repeats, in the key's database if it has one. */
  readonly operations: Pick<KeyOperations, 'run'>
  /** The shard of the key when its removal failed. It only chooses the loop, so a slot move does no harm. */
  readonly group: GroupId
  /** The target of the latest call that has failed. */
  target: RemovalTarget
  /** A write ends the removal only if no other removal of the key has failed meanwhile, because that one may be the later call. */
  failures: number
  /** The number of repeats in flight. */
  repeats: number
  /** The ends of the unconditional writes in flight. No repeat starts meanwhile, because it would remove what they write. */
  readonly overwrites: Set<Promise<void>>
}

export class RemovalRetries {
  /** Called when the last pending removal has ended. */
  onIdle: (() => void) | null = null
  readonly #deps: RemovalRetriesDeps
  /** By `nearName`, in the order of the next repeats. Invariant: there are at most `PENDING_KEYS_MAX`, and the loop of each is active. */
  readonly #pending = new KeyMap<string, PendingRemoval>()
  /** Each shard has a loop of its own, so that a shard that is away does not delay the removals of the others. */
  readonly #loops = new Map<GroupId, RetryLoop>()
  /** The codes of the warnings since no removal was pending. An outage would otherwise report each key. */
  readonly #reported = new Set<string>()
  #isClosed = false

  constructor(deps: RemovalRetriesDeps) {
    this.#deps = deps
  }

  get isIdle(): boolean {
    return this.#pending.size === 0
  }

  get loops(): RetryLoop[] {
    return [...this.#loops.values()]
  }

  get all(): PendingRemoval[] {
    return [...this.#pending.values()]
  }

  /** An invalid key has no removal, and its operation refuses it. */
  find(key: Key): PendingRemoval | undefined {
    return typeof key === 'string' || isBytes(key) ? this.#pending.get(nearName(key)) : undefined
  }

  /**
   * Starts a repeat if the key is pending. Call it before a write that depends on the entry takes or reserves its place. That write need not
   * wait, because one client's writes of a key apply in order.
   */
  sendAhead(key: Key): void {
    const removal = this.isIdle ? undefined : this.find(key)
    if (removal?.repeats !== 0 || removal.overwrites.size > 0) return
    // If the repeat took a place that was reserved for the write, later writes would overtake that write.
    void this.#deps.order.within(new Map(), () => this.repeat(removal))
  }

  /** Keeps the removal if it has failed because the cluster is away. Returns the error for its caller. */
  keep<Thrown>(
    operations: PendingRemoval['operations'],
    key: Key,
    error: Thrown,
    target: RemovalTarget,
  ): Thrown | QuorateError {
    if (this.#isClosed || !(error instanceof QuorateError) || !isUnavailable(error)) return error
    const removal = this.find(key) ?? this.#add(operations, key, target)
    if (removal === null) return error
    removal.failures += 1
    removal.target = target
    return keptRemovalError(error, target)
  }

  #add(operations: PendingRemoval['operations'], given: Key, target: RemovalTarget): PendingRemoval | null {
    if (this.#pending.size >= PENDING_KEYS_MAX) {
      this.#report(removalOverflowError, 'QUORATE_INVALIDATION_OVERFLOW')
      return null
    }
    const bytes = keyBytes(given)
    const key = typeof given === 'string' ? given : bytes
    const name = nearName(key)
    const group = this.#deps.topology.groupOf(slotOf(bytes))
    const removal: PendingRemoval = {
      name,
      key,
      operations,
      group,
      target,
      failures: 0,
      repeats: 0,
      overwrites: new Set(),
    }
    this.#pending.set(name, removal)
    this.#loopOf(group).schedule()
    return removal
  }

  /** Follows an unconditional `set` or `del` that has just started. If the cluster confirms it, the old value is gone. */
  overwrite(removal: PendingRemoval, write: Promise<unknown>): void {
    const { failures, overwrites } = removal
    const end = write.then(
      () => {
        overwrites.delete(end)
        this.#end(removal, failures)
      },
      () => void overwrites.delete(end),
    )
    overwrites.add(end)
  }

  /** Treats an overwrite that has only reserved its place as in flight, until the result is called. Returns null unless the key is pending. */
  pauseRepeats(key: Key): (() => void) | null {
    const removal = this.isIdle ? undefined : this.find(key)
    if (removal === undefined) return null
    const { promise, resolve } = Promise.withResolvers<void>()
    removal.overwrites.add(promise)
    return () => {
      removal.overwrites.delete(promise)
      resolve()
    }
  }

  /** Sends one repeat. Resolves with null if the cluster has confirmed it or refuses it for good, and otherwise with its error. */
  async repeat(removal: PendingRemoval, limits: OperationOptions = {}): Promise<QuorateError | null> {
    const { operations, key, failures, target } = removal
    removal.repeats += 1
    try {
      const options = { [IS_REPEAT]: true, ...limits } as OperationOptions
      const result = await operations.run(key, repeatOf(target), options, (answer) => answer.result)
      if (result.type === 'lost' && result.version > 0)
        this.#report(rewrittenError, 'QUORATE_INVALIDATION_REFUSED')
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error
      if (isUnavailable(error) || error.code === 'ABORTED' || error.code === 'CLOSED') return error
      // The token may not write the key, for example. Keeping the removal would keep the key unreadable.
      this.#report(() => refusedRemovalError(error), 'QUORATE_INVALIDATION_REFUSED')
    } finally {
      removal.repeats -= 1
    }
    this.#end(removal, failures)
    return null
  }

  /** Stops all repeats, and reports the removals that are still pending. Call it after the client's last operation has ended. */
  close(): void {
    this.#isClosed = true
    const keys = this.all.map(({ key }) => ownKey(key))
    this.#pending.clear()
    for (const loop of this.#loops.values()) loop.close()
    if (keys.length > 0) this.#deps.events.emitOrWarn(lostRemovalsError(keys), 'QUORATE_INVALIDATION_LOST')
  }

  #isPending(removal: PendingRemoval): boolean {
    return this.#pending.get(removal.name) === removal
  }

  #end(removal: PendingRemoval, failures: number): void {
    if (removal.failures !== failures || !this.#isPending(removal)) return
    this.#pending.delete(removal.name)
    if (!this.isIdle) return
    this.#reported.clear()
    this.onIdle?.()
  }

  #loopOf(group: GroupId): RetryLoop {
    const loop =
      this.#loops.get(group) ??
      new RetryLoop(this.#deps.runtime, {
        send: () => this.#send(group),
        isWaiting: () => this.all.some((removal) => removal.group === group),
      })
    this.#loops.set(group, loop)
    return loop
  }

  async #send(group: GroupId): Promise<void> {
    for (;;) {
      const batch = this.all
        .filter((removal) => removal.group === group && removal.overwrites.size === 0)
        .slice(0, REPEATED_KEYS_MAX)
      if (batch.length === 0) return
      const errors = await Promise.all(batch.map((removal) => this.repeat(removal)))
      // The keys that remain go last, so that keys which fail again and again do not keep the others waiting.
      for (const removal of batch.filter((one) => this.#isPending(one))) {
        this.#pending.delete(removal.name)
        this.#pending.set(removal.name, removal)
      }
      if (errors.some((error) => error !== null)) return
    }
  }

  #report(error: () => QuorateError, code: string): void {
    if (this.#reported.has(code)) return
    this.#reported.add(code)
    this.#deps.events.emitOrWarn(error(), code)
  }
}
