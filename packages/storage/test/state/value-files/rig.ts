// A store in memory with tiny value files, and a model of what it must contain.
import { createMemoryDisk, createSeededRandom, VirtualTime } from '@quorate/runtime'
import { createMemoryStateWorld, type StateStore } from '../../../src/index.ts'
import { contents, deleted, head, row } from '../../../src/state/conformance/world.ts'

export const STATE = '/node/state'
export const FILE_BYTES = 1_024

/** A value of this length that differs for each key and version. */
export const valueFor = (key: string, version: number, length = 100): string =>
  `${key}@${version}:`.padEnd(length, `${version % 10}`)

export const keysOf = (count: number, prefix = 'k'): string[] =>
  Array.from({ length: count }, (_, at) => `${prefix}${String(at).padStart(4, '0')}`)

export const linesOf = (model: ReadonlyMap<string, string>): string[] =>
  [...model.keys()].toSorted().map((key) => `${key}=${model.get(key)}`)

export class Rig {
  /** Called before each step of the disk or the engine completes. */
  onStep = () => {}
  bytesWritten = 0
  /** The groups whose damage a collection has reported. */
  readonly reported = new Set<number>()
  store: StateStore
  generation = 0
  version = 0
  /** The rows of each group, as of the last acknowledged checkpoint. */
  readonly models = new Map([1, 2].map((group) => [group, new Map<string, string>()]))
  readonly time = new VirtualTime().autoAdvance()
  readonly random
  readonly disk
  readonly world

  constructor(seed: number, fileBytes: number) {
    this.random = createSeededRandom(seed)
    const { timers } = this.time
    const after = (delayMs, callback) =>
      timers.after(delayMs, () => {
        this.onStep()
        callback()
      })
    const options = {
      timers: { after, endOfTurn: (callback) => timers.endOfTurn(callback) },
      random: this.random,
    }
    this.disk = createMemoryDisk(options)
    this.disk.onDurable = (_, bytes) => (this.bytesWritten += bytes.length)
    this.world = createMemoryStateWorld({
      ...options,
      valueFiles: { disk: () => this.disk.disk, valueBytesMin: 50, fileBytes },
    })
  }

  static async start(seed = 1, fileBytes = FILE_BYTES): Promise<Rig> {
    const rig = new Rig(seed, fileBytes)
    await rig.open()
    rig.generation = await rig.store.nextGeneration()
    return rig
  }

  async open(): Promise<void> {
    this.store = await this.world.open(STATE, 'directory')
    if (this.store.damage === null) await this.store.removeStrayFiles()
    this.store.enableValueFiles()
  }

  crash(powerLoss = true): void {
    this.world.crash({ powerLoss })
    this.disk.crash({ powerLoss })
  }

  async restart(): Promise<void> {
    this.crash()
    await this.open()
  }

  /** Null deletes. */
  async write(changes: ReadonlyMap<string, string | null>, group = 1): Promise<void> {
    this.version += 1
    const rows = [...changes].map(([key, value]) => (value === null ? deleted(key) : row(key, value)))
    await this.store.checkpoint(
      [{ head: head(group, this.generation, this.version), changes: rows }],
      this.version,
    )
    const model = this.models.get(group)
    for (const [key, value] of changes)
      if (value === null) model.delete(key)
      else model.set(key, value)
  }

  set(keys: readonly string[], group = 1, length = 100): Promise<void> {
    return this.write(new Map(keys.map((key) => [key, valueFor(key, this.version, length)])), group)
  }

  delete(keys: readonly string[], group = 1): Promise<void> {
    return this.write(new Map(keys.map((key) => [key, null])), group)
  }

  get liveBytes(): number {
    return [...this.models.values()].flatMap((model) => [...model.values()]).join('').length
  }

  collect(goal = {}): Promise<boolean> {
    return this.store.collectValues({ storedBytes: this.liveBytes, ...goal }, ({ group }) =>
      this.reported.add(group),
    )
  }

  /** Collects as on a full disk, which takes every file in which garbage is found. */
  collectAll(): Promise<boolean> {
    return this.store.collectValues({ storedBytes: 0, garbageBytesMax: 0 }, ({ group }) =>
      this.reported.add(group),
    )
  }

  contents(group = 1): Promise<string[]> {
    return contents(this.store, group, this.generation)
  }

  expected(group = 1): string[] {
    return linesOf(this.models.get(group))
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.time.timers.after(ms, resolve))
  }

  below(end: number): number {
    return Math.floor(this.random.next() * end)
  }
}
