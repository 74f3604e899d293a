// The file of lives: which processes have spoken for this data directory. Peers use it to recognise an old copy of the directory, however
// often that has been started (rule 10).
import { BadFrameError, type RunRecord, limits } from '@quorate/protocol'
import type { Storage } from '@quorate/storage'
import { Packr } from 'msgpackr'

/** Name of the file in the data directory. */
const RUN_IDS_FILE = 'lives'
const FORMAT = 1
const packr = new Packr({ useRecords: false })

/**
 * Returns the lives, newest first. Throws `DamageError` or `BadFrameError`, since without its lives peers would take the directory for a
 * copy.
 */
export function readRunIds(storage: Pick<Storage, 'readFile'>): readonly RunRecord[] {
  const bytes = storage.readFile(RUN_IDS_FILE)
  return bytes === null ? [] : decodeRunIds(bytes)
}

/** Writes the lives. Nothing may be said to a peer before the promise resolves, as only then they are durable. */
export async function writeRunIds(
  storage: Pick<Storage, 'writeFile'>,
  runs: readonly RunRecord[],
): Promise<void> {
  await storage.writeFile(RUN_IDS_FILE, packr.pack([FORMAT, runs.slice(0, limits.earlierRuns)]))
}

export function decodeRunIds(bytes: Uint8Array): readonly RunRecord[] {
  const decoded: unknown = packr.unpack(bytes)
  if (!Array.isArray(decoded) || decoded[0] !== FORMAT || !Array.isArray(decoded[1]))
    throw new BadFrameError('the file "lives" in the data directory has an unsupported format')
  return decoded[1] as readonly RunRecord[]
}
