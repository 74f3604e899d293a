// Asks LevelDB whether rows still point to values in value files. This reads no value file.
import { verifyChecksum } from '../rows/checksum.ts'
import { type RowEngine, UnreadableRowError } from '../rows/engine.ts'
import { decodePointer, type ValueLocation, type ValuePointer } from './pointer.ts'

/**
 * The row's pointer if the value is live. A dead value stays dead, because only the batch that adds a file writes pointers into it. The
 * value of a damaged row is `unknown`, and must be kept.
 */
export type Liveness = ValuePointer | 'dead' | 'unknown'

/** One look-up has at most this many keys, because its rows are verified in one turn. */
const LOOKUP_KEYS = 256

export async function lookUpLiveness(
  engine: RowEngine,
  values: readonly ValueLocation[],
): Promise<Liveness[]> {
  const found: Liveness[] = []
  for (let at = 0; at < values.length; at += LOOKUP_KEYS) {
    const some = values.slice(at, at + LOOKUP_KEYS)
    const rows = await getManyOrNull(
      engine,
      some.map(({ key }) => key),
    )
    found.push(...some.map((value, index) => (rows === null ? 'unknown' : livenessOf(value, rows[index]))))
  }
  return found
}

/** Returns null if LevelDB finds its own data corrupt. */
export async function getManyOrNull(
  engine: RowEngine,
  keys: readonly Uint8Array[],
): Promise<(Uint8Array | undefined)[] | null> {
  try {
    return await engine.getMany(keys)
  } catch (error) {
    if (error instanceof UnreadableRowError) return null
    throw error
  }
}

function livenessOf({ key, file, offset }: ValueLocation, sealed: Uint8Array | undefined): Liveness {
  if (sealed === undefined) return 'dead'
  const pointer = decodePointer(key, sealed)
  if (pointer === null) return verifyChecksum(key, sealed) === null ? 'unknown' : 'dead'
  return pointer.file === file && pointer.offset === offset ? pointer : 'dead'
}
