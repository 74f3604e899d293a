// Compares the value files with their indexes when the store opens (docs/internals/storage.md, "Recovery").
import type { AsyncDisk, Timers } from '@quorate/runtime'
import type { OpenedRows } from './open-rows.ts'
import type { RowEngine } from '../rows/engine.ts'
import { parseKeyPrefix } from '../rows/key.ts'
import type { ShortFile } from '../state-store.ts'
import {
  decodeFileCount,
  decodeIndex,
  FILE_COUNT_KEY,
  type FileIndex,
  INDEX_RANGE,
} from '../value-files/file-index.ts'
import { lookUpLiveness } from '../value-files/liveness.ts'
import { ValueDirectory } from '../value-files/directory.ts'
import { ValueFiles, type ValueFileSizes } from '../value-files/value-files.ts'

export interface ValueFileOptions extends ValueFileSizes {
  readonly disk: AsyncDisk
  readonly timers: Timers
  readonly directory: string
  /** At most this many files stay open between reads. */
  readonly openFilesMax: number
}

export interface OpenedValues {
  readonly files: ValueFiles
  /** The rows, with the damage that the indexes show. */
  readonly rows: OpenedRows
  readonly shortFiles: readonly ShortFile[]
  /** The files that no batch has added, or that are obsolete. */
  readonly strayFiles: readonly number[]
}

const INDEX_ROWS = 16

/** Changes nothing on the disk, because only the log can tell whether the store is complete. */
export async function openValues(
  engine: RowEngine,
  rows: OpenedRows,
  options: ValueFileOptions,
): Promise<OpenedValues> {
  const directory = new ValueDirectory(options.disk, options.directory, options.openFilesMax)
  const onDisk = directory.list()
  const current = new Map<number, number>()
  const shortFiles: ShortFile[] = []
  let damage = rows.damage
  const view = engine.openView(INDEX_RANGE.from, INDEX_RANGE.to)
  try {
    for (let page = await view.next(INDEX_ROWS); page.length > 0; page = await view.next(INDEX_ROWS))
      for (const [key, sealed] of page) {
        const index = decodeIndex(key, sealed)
        if (index === null) {
          damage ??= 'the index of a value file fails its checksum'
          continue
        }
        current.set(index.file, index.fileBytes)
        const bytes = onDisk.get(index.file) ?? 0
        if (bytes >= index.fileBytes) continue
        const fault = onDisk.has(index.file) ? `has only ${bytes} of ${index.fileBytes} bytes` : 'is missing'
        const groups = await groupsBeyond(engine, rows, index, bytes)
        shortFiles.push({ reason: `${directory.pathOf(index.file)} ${fault}`, groups })
      }
  } finally {
    await view.close()
  }
  const count = decodeFileCount((await engine.getMany([FILE_COUNT_KEY]))[0])
  if (count !== current.size)
    damage ??= `${current.size} indexes of value files where the newest batch left ${count ?? 'a damaged number'}`
  const nextNumber =
    1 + [...onDisk.keys(), ...current.keys()].reduce((max, number) => Math.max(max, number), 0)
  return {
    files: new ValueFiles(directory, options, current, nextNumber, options.timers),
    rows: { ...rows, damage },
    shortFiles,
    strayFiles: [...onDisk.keys()].filter((number) => !current.has(number)),
  }
}

/** Returns the groups whose current rows need bytes of a file that ends after `bytes`. */
async function groupsBeyond(
  engine: RowEngine,
  { heads }: OpenedRows,
  index: FileIndex,
  bytes: number,
): Promise<number[]> {
  const lost = index.all().filter(({ offset, length }) => offset + length > bytes)
  const liveness = await lookUpLiveness(engine, lost)
  const generations = new Map(heads.heads.map(({ group, generation }) => [group, generation]))
  const groups = lost.flatMap(({ key }, at) => {
    const place = parseKeyPrefix(key)
    return place !== null && liveness[at] !== 'dead' && generations.get(place.group) === place.generation
      ? place.group
      : []
  })
  return [...new Set(groups)]
}
