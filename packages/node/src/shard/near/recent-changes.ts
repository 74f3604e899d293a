// Tracks when this node applied a shard's recent versions. A new leader can serve sufficiently old versions without waiting for the near
// caches of its predecessors (docs/internals/near-cache.md, "A new leader").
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

  /** Returns the highest version applied so long ago that no near cache can still hold the value it replaced, or 0 if unknown. */
  settledVersion(now: number): number {
    return this.#samples.findLast(({ at }) => at <= now - limits.nearWaitMs)?.version ?? 0
  }
}
