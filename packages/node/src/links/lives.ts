// The file of lives: which processes have spoken for this data directory. Peers use it to recognise an old copy of the directory, however
// often that has been started (rule 10).
import { BadFrameError, type Life, limits } from '@quorate/protocol'
import type { Storage } from '@quorate/storage'
import { Packr } from 'msgpackr'

/** Name of the file in the data directory. */
const LIVES_FILE = 'lives'
const FORMAT = 1
const packr = new Packr({ useRecords: false })

/**
 * Returns the lives, newest first. Throws `DamageError` or `BadFrameError`, since without its lives peers would take the directory for a
 * copy.
 */
export function readLives(storage: Pick<Storage, 'readFile'>): readonly Life[] {
  const bytes = storage.readFile(LIVES_FILE)
  return bytes === null ? [] : decodeLives(bytes)
}

/** Writes the lives. Nothing may be said to a peer before the promise resolves, as only then they are durable. */
export async function writeLives(storage: Pick<Storage, 'writeFile'>, lives: readonly Life[]): Promise<void> {
  await storage.writeFile(LIVES_FILE, packr.pack([FORMAT, lives.slice(0, limits.earlierLives)]))
}

export function decodeLives(bytes: Uint8Array): readonly Life[] {
  const decoded: unknown = packr.unpack(bytes)
  if (!Array.isArray(decoded) || decoded[0] !== FORMAT || !Array.isArray(decoded[1]))
    throw new BadFrameError('the file "lives" in the data directory has an unsupported format')
  return decoded[1] as readonly Life[]
}
