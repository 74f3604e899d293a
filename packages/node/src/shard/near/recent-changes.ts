// Records when this node applied a shard's recent versions. If a version is old enough, a new leader can serve it without waiting for the
// near caches filled by earlier leaders to expire (docs/internals/near-cache.md, "A new leader").
import { limits } from '@quorate/protocol'

/** Samples within this interval are merged, so that even a busy shard keeps only about a dozen. */
const STEP_MS = 50

interface VersionSample {
  readonly since: number
  /** Monotonic time in ms by which this node had applied all versions up to `version`. */
  at: number
  version: number
}

export class RecentChanges {
  /** Oldest first. Only the first may be older than `limits.nearWaitMs`. */
  readonly #samples: VersionSample[] = []

  applied(version: number, now: number): void {
    const last = this.#samples.at(-1)
    if (last !== undefined && now - last.since < STEP_MS) {
      last.at = now
      last.version = version
      return
    }
    this.#samples.push({ since: now, at: now, version })
    while ((this.#samples[1]?.at ?? now) <= now - limits.nearWaitMs) this.#samples.shift()
  }

  /**
   * Returns the highest settled version, or 0 if none is known. A version is settled if it was applied so long ago that no near cache can
   * still hold the previous value.
   */
  settledVersion(now: number): number {
    return this.#samples.findLast(({ at }) => at <= now - limits.nearWaitMs)?.version ?? 0
  }
}
