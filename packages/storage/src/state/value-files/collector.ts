// Collects the garbage of value files: it keeps an estimate of their live bytes, and has the emptiest files relocated
// (docs/internals/storage.md, "Value files").
import assert from 'node:assert/strict'
import type { RowEngine } from '../rows/engine.ts'
import type { CollectionGoal } from '../state-store.ts'
import { chooseFiles, chooseSmallFiles, isCollectionDue, type SampledFile } from './collection-plan.ts'
import { type BatchChain, Relocation } from './relocation.ts'
import type { UnreadableValueError } from './reader.ts'
import { type LivenessSample, sampleFiles } from './sample.ts'
import type { ValueFiles } from './value-files.ts'

/** Values can die without a sign, so the files are also sampled regularly, at a cost of this many files for each call of `collect`. */
const SAMPLED_FILES_PER_CALL = 16

export class ValueCollector {
  readonly #engine: RowEngine
  readonly #files: ValueFiles
  readonly #chain: BatchChain
  #sample: LivenessSample = { files: [], liveBytesByGroup: new Map() }
  /** The store's batch number when the newest sample began. */
  #sampledAt = 0
  #callsSinceSample = 0
  /** The size of all replicas at the last two samples. A deletion shrinks that size before a checkpoint writes it, so one is not enough. */
  #storedAtSamples: readonly [number, number] = [0, 0]
  /** The chosen files that a reader, a lack of space or damage has kept. Each call tries them again. */
  #postponed: readonly SampledFile[] = []
  /** The live bytes that the sample missed in the files freed since. It counted about as many too much in the other files. */
  #missedLiveBytes = 0
  #isRunning = false

  constructor(engine: RowEngine, files: ValueFiles, chain: BatchChain) {
    this.#engine = engine
    this.#files = files
    this.#chain = chain
  }

  liveBytes(group: number): number {
    return this.#sample.liveBytesByGroup.get(group) ?? 0
  }

  /** See `StateStore.deadValueBytes`. */
  deadBytes(): number {
    const { current, pinnedBytes } = this.#files
    const sampledBytes = this.#sample.files
      .filter(({ number }) => current.has(number))
      .reduce((sum, { bytes, liveBytes }) => sum + bytes - liveBytes, 0)
    return pinnedBytes + Math.max(0, sampledBytes + this.#missedLiveBytes)
  }

  /** Makes the next call sample the files. */
  expireSample(): void {
    this.#callsSinceSample = Infinity
  }

  /** See `StateStore.collectValues`. */
  async collect(goal: CollectionGoal, onDamage: (error: UnreadableValueError) => void): Promise<boolean> {
    assert(!this.#isRunning, 'another collection is in progress')
    this.#isRunning = true
    try {
      const { current, sizes } = this.#files
      await this.#files.removed()
      const chosen = await this.#choose(goal)
      const numbers = new Set(chosen.map(({ number }) => number))
      const small = chooseSmallFiles(current, sizes.fileBytes).filter(({ number }) => !numbers.has(number))
      const relocation = new Relocation(this.#engine, this.#files, this.#chain, onDamage)
      const isComplete = await relocation.run([...chosen, ...small])
      // A file that only seemed dead would otherwise have all its keys looked up again by each call. A freed file keeps its estimate, which
      // is too low by about as much as those of the files that were not chosen are too high.
      const corrected = (file: SampledFile): SampledFile =>
        current.has(file.number)
          ? { ...file, liveBytes: relocation.liveBytes.get(file.number) ?? file.liveBytes }
          : file
      for (const { number, liveBytes } of chosen)
        if (!current.has(number))
          this.#missedLiveBytes += (relocation.liveBytes.get(number) ?? liveBytes) - liveBytes
      this.#postponed = chosen.filter(({ number }) => current.has(number)).map(corrected)
      this.#sample = { ...this.#sample, files: this.#sample.files.map(corrected) }
      return isComplete
    } finally {
      this.#isRunning = false
    }
  }

  async #choose(goal: CollectionGoal): Promise<readonly SampledFile[]> {
    const { current, sizes } = this.#files
    const writeNumber = this.#chain.writeNumber()
    const hasChanged = writeNumber !== this.#sampledAt
    this.#callsSinceSample += 1
    const isOld = hasChanged && this.#callsSinceSample * SAMPLED_FILES_PER_CALL >= current.size
    if (!isOld && !this.#seemsDue(goal)) return this.#postponed
    if (hasChanged) {
      this.#callsSinceSample = 0
      this.#sample = await sampleFiles(this.#engine, current, writeNumber)
      this.#sampledAt = writeNumber
      this.#missedLiveBytes = 0
      this.#storedAtSamples = [this.#storedAtSamples[1], goal.storedBytes]
    }
    return chooseFiles(this.#sample.files, goal, sizes.fileBytes)
  }

  /** Assumes the worst since the last sample: that new files are garbage, and that the replicas have shrunk only in value files. */
  #seemsDue(goal: CollectionGoal): boolean {
    const shrunkBytes = Math.max(0, Math.max(...this.#storedAtSamples) - goal.storedBytes)
    const sampledBytes = this.#sample.files.reduce((sum, { liveBytes }) => sum + liveBytes, 0)
    let bytes = -this.#postponed.reduce((sum, file) => sum + file.bytes - file.liveBytes, 0)
    for (const size of this.#files.current.values()) bytes += size
    return isCollectionDue(
      bytes,
      Math.min(goal.storedBytes, sampledBytes - shrunkBytes),
      goal,
      this.#files.sizes.fileBytes,
    )
  }
}
