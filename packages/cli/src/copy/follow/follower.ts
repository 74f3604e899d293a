// Runs `quorate copy --follow`: it follows the source until it gets a signal, and then checks that the writers have stopped
// (docs/correctness.md, rule 44). If the change feed is lost, everything begins again with a mirror.
import assert from 'node:assert/strict'
import { setMaxListeners } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { humanDuration, pluralize } from '@quorate/inspection'
import { HintedError } from '../../exit-code.ts'
import type { DatabaseCopy, Ends, Mapping } from '../copy-databases.ts'
import { Database } from '../database.ts'
import {
  type CopyCounts,
  countFailure,
  type CopyOptions,
  type KeyFailure,
  noCounts,
  type Passes,
} from '../passes.ts'
import { progressLine } from '../progress-line.ts'
import { formatAddress } from '../redis-url.ts'
import { checkSameProcess, type Info } from '../server-info.ts'
import { shown } from '../sweep.ts'
import { untilConnected } from '../transient-failures.ts'
import { TrackingFeed } from './change-feed.ts'
import { Synchronizer } from './synchronizer.ts'

export interface FollowerDeps {
  /** Its signal aborts the command. */
  readonly ends: Ends
  readonly named: readonly Mapping[] | null
  readonly options: CopyOptions
  /** Aborted when the user asks for the last step. */
  readonly ending: AbortSignal
  /** Tells the user what happens next. */
  readonly say: (text: string) => void
}

/** The pause after a round. It lets a key that changes all the time be copied once for many of its writes. */
const PAUSE_MS = 100
/** The pause before a new feed. The nodes of a cluster can disagree about its slots for a while. */
const RESTART_PAUSE_MS = 1_000

/** The copy has caught up once it is at most this far behind, and has fallen behind again beyond ten times as much. */
const CAUGHT_UP_MS = 1_000
const BEHIND_MS = 10 * CAUGHT_UP_MS

export class Follower {
  /** The latest mirror of all keys. */
  mirror: { readonly run: DatabaseCopy; readonly passes: Passes } | null = null
  /** The write that was seen last, if the writers did not stop within the timeout. */
  writer: string | null = null
  readonly #deps: FollowerDeps
  #synchronizer: Synchronizer | null = null
  #feed: TrackingFeed | null = null
  /** By the address of each primary of the source. */
  readonly #firstInfos = new Map<string, Info>()
  /** The counts of the passes that `mirror` and `#synchronizer` have replaced. */
  readonly #earlier = noCounts()
  #isCaughtUp = false
  /** The time at which the last step gives up, on the clock of `performance.now`. Null until that step begins. */
  #givesUpAt: number | null = null

  constructor(deps: FollowerDeps) {
    this.#deps = deps
  }

  get mappings(): readonly Mapping[] {
    return this.#synchronizer?.mappings ?? []
  }

  /** The keys whose latest attempt has failed. */
  get failures(): KeyFailure[] {
    return [...(this.#synchronizer?.backlog.failures.entries.values() ?? [])]
  }

  /** Writes and deletions count for the whole command, and failures only if they are left. The other counts are the latest mirror's. */
  get counts(): CopyCounts {
    const counts = { ...(this.mirror?.passes.counts ?? noCounts()), skipped: 0, unsupported: 0, different: 0 }
    addChanges(counts, this.#earlier)
    addChanges(counts, this.#synchronizer?.passes.counts)
    for (const failure of this.failures) countFailure(counts, failure)
    return counts
  }

  async run(): Promise<void> {
    const { ends, ending, say } = this.#deps
    for (let waitsForServer = false; ; waitsForServer = true) {
      const call = { ...ends.call, waitsForServer }
      const listen = (): Promise<[Database, TrackingFeed]> => this.#listen()
      const [source, feed] = await (waitsForServer ? untilConnected(listen, call) : listen())
      const signal = AbortSignal.any([call.signal, feed.signal])
      setMaxListeners(0, signal)
      const synchronizer = this.#synchronizerOf({ ...ends, call: { ...call, signal } }, source, feed)
      try {
        return await this.#follow(synchronizer, signal)
      } catch (error) {
        if (!feed.signal.aborted || call.signal.aborted) throw error
        if (ending.aborted) this.#givesUpAt ??= performance.now() + call.timeout
        if (this.#hasTimedOut)
          throw new HintedError(`${source.name}: the connection that reports changes keeps getting lost`)
        say('the source may have changes that it did not report, so all keys are compared again')
      } finally {
        for (const part of [synchronizer, feed, source]) part.close()
      }
      await sleep(RESTART_PAUSE_MS, null, { signal: call.signal })
    }
  }

  progressLine(now: number): string {
    const [synchronizer, feed, mirror] = [this.#synchronizer, this.#feed, this.mirror]
    if (synchronizer === null || feed === null || mirror === null) return 'connecting'
    if (synchronizer.isMirroring) return progressLine(mirror.run.step, mirror.passes, now)
    const { inProgress, backlog, passes } = synchronizer
    const failures = backlog.lastingFailures()
    const [failure] = failures
    const parts = [
      `${pluralize(feed.changed.size + (inProgress?.keys ?? 0), 'key')} and ${humanDuration(synchronizer.lagMs(now))} behind`,
      backlog.waitingKeys > 0 && `${pluralize(backlog.waitingKeys, 'large key')} left for later`,
      passes.members.counts.left > 0 && `${pluralize(passes.members.counts.left, 'member')} to go`,
      failure !== undefined && `${failures.length} failed, such as ${shown(failure.key)}: ${failure.reason}`,
    ]
    const step = this.#givesUpAt === null ? (this.#isCaughtUp ? 'following' : 'catching up') : 'ending'
    return `${step}: ${parts.filter((part) => part !== false).join(', ')}`
  }

  get #hasTimedOut(): boolean {
    return performance.now() >= (this.#givesUpAt ?? Infinity)
  }

  /** The feed begins before the first scan, so no change falls between the two. */
  async #listen(): Promise<[Database, TrackingFeed]> {
    const { ends, named, options } = this.#deps
    const source = await Database.open(ends.from, named?.[0]?.from ?? 0, ends.call)
    const feed = new TrackingFeed(options.selection)
    feed.signal.addEventListener('abort', () => source.close())
    try {
      this.#checkRestarts(source)
      for (const url of source.primaryUrls) await feed.listen(url, ends.call)
      return [source, feed]
    } catch (error) {
      feed.close()
      throw error
    }
  }

  /** A replica that a cluster has promoted has another address, and counts as no restart. */
  #checkRestarts({ isQuorate, primaryUrls, infos }: Database): void {
    for (const [at, url] of isQuorate ? [] : primaryUrls.entries()) {
      const info = infos[at] ?? assert.fail('each primary has its INFO')
      const before = this.#firstInfos.get(formatAddress(url))
      if (before === undefined) this.#firstInfos.set(formatAddress(url), info)
      else checkSameProcess(url, before, info)
    }
  }

  #synchronizerOf(ends: Ends, source: Database, feed: TrackingFeed): Synchronizer {
    const onMirror = (run: DatabaseCopy, passes: Passes): void => {
      addChanges(this.#earlier, this.mirror?.passes.counts)
      this.mirror = { run, passes }
    }
    addChanges(this.#earlier, this.#synchronizer?.passes.counts)
    this.#feed = feed
    this.#isCaughtUp = false
    this.#synchronizer = new Synchronizer({ ...this.#deps, ends, source, feed, onMirror })
    return this.#synchronizer
  }

  async #follow(synchronizer: Synchronizer, signal: AbortSignal): Promise<void> {
    const { ending, say } = this.#deps
    await synchronizer.round()
    const reason = synchronizer.endsWithMirror
    if (reason !== null) say(`the last step will compare all keys again, because ${reason}`)
    while (!ending.aborted) {
      this.#noteLag(synchronizer)
      await sleep(PAUSE_MS, null, { signal })
      await synchronizer.round()
    }
    await this.#end(synchronizer)
  }

  /** Tells the user when to stop the writers. Their downtime would otherwise include all that has piled up during a mirror. */
  #noteLag(synchronizer: Synchronizer): void {
    const wasCaughtUp = this.#isCaughtUp
    const lagMs = this.#feed?.isIncomplete === true ? Infinity : synchronizer.lagMs(performance.now())
    this.#isCaughtUp = lagMs <= (wasCaughtUp ? BEHIND_MS : CAUGHT_UP_MS)
    if (wasCaughtUp || !this.#isCaughtUp) return
    const { waitingKeys } = synchronizer.backlog
    const exception = waitingKeys > 0 ? ` except for ${pluralize(waitingKeys, 'large key')}` : ''
    this.#deps.say(
      `caught up${exception}, and following the changes; to end, stop all writers, and then press Ctrl-C or send SIGTERM`,
    )
  }

  /** A thorough attempt can take long, so after a write the next one waits for a quiet second. */
  async #end(synchronizer: Synchronizer): Promise<void> {
    const { ends, say } = this.#deps
    this.#givesUpAt ??= performance.now() + ends.call.timeout
    for (let [isThorough, hasSaid] = [synchronizer.endsWithMirror === null, false]; ;) {
      const writer = await synchronizer.findWriter(isThorough)
      if (writer === null && isThorough) return
      isThorough = writer === null
      if (writer === null) continue
      if (this.#hasTimedOut) return void (this.writer = writer)
      if (!hasSaid) say(`waiting for the writers to stop, because ${writer}`)
      hasSaid = true
    }
  }
}

function addChanges(sum: CopyCounts, more: CopyCounts = noCounts()): void {
  for (const name of ['copied', 'bytes', 'deleted'] as const) sum[name] += more[name]
}
