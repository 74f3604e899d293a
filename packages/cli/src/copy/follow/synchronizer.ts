// Keeps the target close to the source for as long as one change feed lasts: a mirror of all keys first, and then the keys that change.
//
// Invariant: between rounds, a selected key differs in the target only if the feed names it or is incomplete, the backlog has it, the
// source's statistics show a change that is not reported, or `endsWithMirror` gives a reason.
import { setTimeout as sleep } from 'node:timers/promises'
import { KeyMap, KeySet } from '@quorate/protocol'
import { DatabaseCopy, type Ends, type Mapping } from '../copy-databases.ts'
import type { Database } from '../database.ts'
import { isLarge } from '../large-keys.ts'
import { type CopyOptions, type KeyFailure, type PassObserver, Passes } from '../passes.ts'
import type { SourceKey } from '../source-key.ts'
import { mayEvict } from '../target-checks.ts'
import { KeyBacklog } from './backlog.ts'
import type { TrackingFeed } from './change-feed.ts'
import { KeyUpdater, type KeyUpdate } from './key-updater.ts'
import { readActivity, type SourceActivity } from './source-activity.ts'
import { mustCompareHashes, writerIn } from './writers.ts'

export interface SynchronizerDeps {
  /** Its signal must be aborted with that of the feed. */
  readonly ends: Ends
  /** Null for all databases. */
  readonly named: readonly Mapping[] | null
  readonly options: CopyOptions
  readonly feed: TrackingFeed
  /** Any database of the source, with the primaries that the feed listens to. */
  readonly source: Database
  /** Gets each mirror of all keys as it begins. */
  readonly onMirror: (mirror: DatabaseCopy, passes: Passes) => void
}

/** The writers count as stopped once the source has not changed for this long. */
const QUIET_MS = 1_000
const POLICY_INTERVAL_MS = 1_000

/** Chooses the large keys that a pass handles. The others wait. */
type LargeKeyChoice = (described: SourceKey) => boolean

const all: LargeKeyChoice = () => true
const none: LargeKeyChoice = () => false

export class Synchronizer {
  backlog: KeyBacklog = new KeyBacklog(performance.now())
  /** The passes over single keys. */
  readonly passes: Passes
  /** The keys that are being updated, and the time at which the first of them was reported. */
  inProgress: { readonly keys: number; readonly since: number } | null = null
  isMirroring = false
  readonly #deps: SynchronizerDeps
  readonly #updater: KeyUpdater
  /** As it was before the latest mirror of all keys. Null before the first. */
  #atMirror: SourceActivity | null = null
  #latest: SourceActivity | null = null
  /** True if the latest mirror has left keys in the target, and some keys had failed. */
  #waitsForFailures = false
  /** True if the target had an eviction policy since the latest mirror began, which its INFO may no longer show. */
  #mayHaveEvicted = false
  #policiesReadAt = 0
  /** That of the current update. */
  #choice = all
  /** The failures that the current update has taken from the backlog. A key that has to wait gets its failure back. */
  readonly #takenFailures = new KeyMap<string, KeyFailure>()

  constructor(deps: SynchronizerDeps) {
    this.#deps = deps
    this.passes = new Passes(
      deps.options,
      this.#observerWith((described) => this.#choice(described)),
    )
    this.#updater = new KeyUpdater(deps.ends, this.passes, () => this.#isSourceIntact())
  }

  get mappings(): Mapping[] {
    return this.#updater.mappings
  }

  /** Returns the age of the oldest change that has yet to be copied, apart from those in the backlog. */
  lagMs(now: number): number {
    return now - (this.inProgress?.since ?? this.#deps.feed.changed.values().next().value ?? now)
  }

  /** Why the last step must compare all keys, or null. */
  get endsWithMirror(): string | null {
    const { source } = this.#deps
    const { mayDelete, targets } = this.#updater
    if (source.isQuorate || source.isReplica) return 'the reports of this source can trail its writes'
    if (this.#atMirror?.hasStatistics === false) return 'the source refuses INFO commandstats'
    if (this.#mayHaveEvicted || targets.some((target) => !target.isQuorate || mayEvict(target)))
      return 'the target may evict or lose keys'
    if (!mayDelete) return 'the mirror has left keys in the target'
    const { failures, streams } = this.backlog
    return failures.hasOverflowed || streams.hasOverflowed
      ? 'too many keys have failed, or are streams'
      : null
  }

  /** Copies the keys that have changed, except the large ones that still do. */
  async round(): Promise<void> {
    await this.#mirrorIfNeeded()
    if (performance.now() >= this.#policiesReadAt + POLICY_INTERVAL_MS) await this.#refreshPolicies()
    const now = performance.now()
    const retries = this.backlog.retries(now)
    const rested = new KeySet(this.backlog.takeRested(now, this.#deps.feed.changed))
    await this.#update([...retries, ...rested], ({ key }) => rested.has(key))
  }

  /**
   * Watches the source for a second, and resolves with a description of a write, or with null. After null, if `isThorough` is true, the
   * target equals the source, except for the failures in the backlog and those of the latest mirror.
   */
  async findWriter(isThorough: boolean): Promise<string | null> {
    const { feed, named, options } = this.#deps
    const mirrors = isThorough && this.endsWithMirror !== null
    if (!mirrors) await this.#mirrorIfNeeded()
    const before = await this.#readActivity()
    await feed.catchUp()
    // Each of these three empties the feed at its start, so whatever the feed has afterwards is a write within the second.
    const quietUntil = performance.now() + QUIET_MS
    if (mirrors) await this.#mirror(before, true)
    else if (isThorough) await this.#updateAll(before)
    else await this.#update([], none)
    await sleep(Math.max(0, quietUntil - performance.now()), null, this.#deps.ends.call)
    await feed.catchUp()
    const { repeated } = feed
    const { activity: after, ...update } = await this.#update(
      [],
      ({ type }) => type === 'hash' && mustCompareHashes(before, this.#latest ?? before),
    )
    await this.#refreshPolicies()
    if (this.#isOutdated) return 'a database was flushed or swapped'
    const { prefixes, excepted } = options.selection
    const hasOtherDatabases = after.databases.some(
      (number) => named?.some(({ from }) => from === number) === false,
    )
    const writer = writerIn({
      before,
      after,
      update,
      repeated,
      hasStreams: this.backlog.streams.entries.size > 0 || this.backlog.streams.hasOverflowed,
      hasOtherDatabases,
      isWhole: !hasOtherDatabases && prefixes.length + excepted.length === 0,
    })
    const needsMirror = isThorough && !mirrors && this.endsWithMirror !== null
    return writer === null && needsMirror ? this.findWriter(true) : writer
  }

  close(): void {
    this.#updater.close()
  }

  /** An operator may change the target's eviction policy at any time, and change it back. */
  async #refreshPolicies(): Promise<void> {
    const { targets } = this.#updater
    this.#mayHaveEvicted ||= targets.some(mayEvict)
    await Promise.all(targets.map((target) => target.refreshInfos()))
    this.#policiesReadAt = performance.now()
  }

  /** A new primary reports nothing to the feed, so a change of a Redis Cluster's slot map ends the feed. */
  async #readActivity(): Promise<SourceActivity> {
    const { source, feed } = this.#deps
    const [activity, hasMoved] = await Promise.all([readActivity(source), source.hasOtherPrimaries()])
    if (hasMoved && !source.isQuorate) feed.close()
    feed.signal.throwIfAborted()
    return (this.#latest = activity)
  }

  /** True if only a mirror can find all changes. */
  get #isOutdated(): boolean {
    return (
      this.#atMirror === null || this.#deps.feed.isIncomplete || this.#latest?.swaps !== this.#atMirror.swaps
    )
  }

  /** Resolves with false after a flush or a swap, whose deletions are left to a mirror with its guards. */
  async #isSourceIntact(): Promise<boolean> {
    await Promise.all([this.#readActivity(), this.#deps.feed.catchUp()])
    return !this.#isOutdated
  }

  async #mirrorIfNeeded(): Promise<void> {
    const mayDeleteNow = this.#waitsForFailures && this.backlog.lastingFailures().length === 0
    if (this.#isOutdated || mayDeleteNow) await this.#mirror(await this.#readActivity(), false)
  }

  /**
   * New passes begin each time, because the old ones would skip the keys that they have found equal. The last mirror lets no large key
   * wait, because nothing would come back to a hash that was reported for the expiry of a field.
   */
  async #mirror(activity: SourceActivity, isLast: boolean): Promise<void> {
    const { ends, named, options, feed, onMirror } = this.#deps
    this.isMirroring = true
    this.#atMirror = activity
    this.backlog = new KeyBacklog(performance.now())
    feed.clear()
    const passes = new Passes(
      options,
      this.#observerWith(({ key }) => isLast || !feed.changed.has(key)),
    )
    const mirror = new DatabaseCopy(ends, options, passes)
    onMirror(mirror, passes)
    await mirror.prepare(named)
    // The targets are opened first, so that their INFO shows the eviction policy under which the mirror begins.
    for (const mapping of mirror.mappings) await this.#updater.follow(mapping)
    this.#mayHaveEvicted = false
    await mirror.copy()
    this.#updater.mayDelete = mirror.sweep.failures.length === 0
    this.#waitsForFailures = !this.#updater.mayDelete && passes.counts.skipped > 0
    this.isMirroring = false
  }

  #observerWith(choice: LargeKeyChoice): PassObserver {
    return {
      failed: (failure) => this.backlog.failures.add(failure.key, failure),
      follower: {
        hasChanged: (key) => this.#deps.feed.changed.has(key),
        sawStream: (key) => this.backlog.streams.add(key, null),
        postpones: (described) => {
          if (!isLarge(described) || choice(described)) return false
          this.backlog.postpone(described.key, performance.now())
          const failure = this.#takenFailures.get(described.key)
          if (failure !== undefined) this.backlog.failures.add(failure.key, failure)
          return true
        },
      },
    }
  }

  /** Also copies the large keys, the keys that failed, and the streams whose groups have changed. */
  async #updateAll({ streamCalls, groupCreations, databases }: SourceActivity): Promise<void> {
    const { named, options } = this.#deps
    const { streams } = this.backlog
    await this.#update([...this.backlog.retries(Infinity), ...this.backlog.takeRested(Infinity)], all)
    if (streamCalls === this.#atMirror?.streamCalls) return
    if (groupCreations !== this.#atMirror?.groupCreations)
      for await (const key of this.#updater.listStreams(options.selection, named === null ? databases : []))
        streams.add(key, null)
    await this.#updateKeys(await this.#updater.withOtherGroups([...streams.entries.keys()]), all)
  }

  /** Updates the keys of the feed, and `more`. */
  async #update(
    more: readonly string[],
    choice: LargeKeyChoice,
  ): Promise<KeyUpdate & { readonly activity: SourceActivity }> {
    const { feed, named } = this.#deps
    const since = feed.changed.values().next().value ?? performance.now()
    const keys = [...new KeySet([...feed.take(), ...more])]
    this.inProgress = { keys: keys.length, since }
    // This follows the reports, so it lists the database of each of their keys.
    const activity = await this.#readActivity()
    if (named === null) await this.#updater.followIfUsed(activity.databases, keys)
    const update = await this.#updateKeys(keys, choice)
    this.inProgress = null
    return { ...update, activity }
  }

  async #updateKeys(keys: readonly string[], choice: LargeKeyChoice): Promise<KeyUpdate> {
    for (const key of keys) {
      const failure = this.backlog.failures.entries.get(key)
      if (failure !== undefined) this.#takenFailures.set(key, failure)
      this.backlog.failures.delete(key)
    }
    this.#choice = choice
    const update = await this.#updater.update(keys)
    this.#takenFailures.clear()
    for (const key of update.absent) this.backlog.forget(key)
    return update
  }
}
