// Estimates the live bytes of each value file from a sample of its keys. Exact counts would need a look-up for every row that is written.
import type { RowEngine } from '../rows/engine.ts'
import { readUint32 } from '../rows/key.ts'
import type { SampledFile } from './collection-plan.ts'
import { decodeIndex, type FileIndex, indexKey } from './file-index.ts'
import { getManyOrNull, lookUpLiveness } from './liveness.ts'
import type { ValueLocation } from './pointer.ts'

export interface LivenessSample {
  readonly files: readonly SampledFile[]
  readonly liveBytesByGroup: ReadonlyMap<number, number>
}

/** The number of evenly spaced bytes of each file whose values are looked up. */
const POINTS = 16
const FILES_PER_LOOKUP = 8
/** Multiples of this number spread evenly between 0 and 1, so no pattern of deletions stays hidden between the points. */
const GOLDEN_RATIO = 0.618_033_988_75

/** `sizes` has the bytes of each file. `round` must differ from call to call. A file with a damaged index counts as live. */
export async function sampleFiles(
  engine: RowEngine,
  sizes: ReadonlyMap<number, number>,
  round: number,
): Promise<LivenessSample> {
  const all = [...sizes]
  const deadPoints = new Map<number, number>()
  const liveBytesByGroup = new Map<number, number>()
  for (let at = 0; at < all.length; at += FILES_PER_LOOKUP) {
    const indexes = await readIndexes(
      engine,
      all.slice(at, at + FILES_PER_LOOKUP).map(([number]) => number),
    )
    const points = indexes.flatMap((index) => pointsOf(index, round).map((value) => ({ ...value, index })))
    const liveness = await lookUpLiveness(engine, points)
    points.forEach(({ key, file, index }, point) => {
      if (liveness[point] === 'dead') add(deadPoints, file, 1)
      else add(liveBytesByGroup, readUint32(key, 0), index.fileBytes / POINTS)
    })
  }
  const files = all.map(([number, bytes]) => ({
    number,
    bytes,
    liveBytes: bytes * (1 - (deadPoints.get(number) ?? 0) / POINTS),
  }))
  return { files, liveBytesByGroup }
}

/** Leaves out the indexes that are damaged. */
export async function readIndexes(engine: RowEngine, files: readonly number[]): Promise<FileIndex[]> {
  const keys = files.map(indexKey)
  const rows = await getManyOrNull(engine, keys)
  return keys.flatMap((key, at) => decodeIndex(key, rows?.[at]) ?? [])
}

function pointsOf(index: FileIndex, round: number): ValueLocation[] {
  const phase = ((index.file + round) * GOLDEN_RATIO) % 1
  return Array.from({ length: POINTS }, (_, point) =>
    index.valueAt(((point + phase) / POINTS) * index.fileBytes),
  )
}

function add(sums: Map<number, number>, key: number, amount: number): void {
  sums.set(key, (sums.get(key) ?? 0) + amount)
}
