// Persists the run ids of the processes that have used this data directory. Peers use them to recognise an old copy of the directory, no
// matter how often the copy has been started (rule 10).
//
// A starting node sends peers its recent run ids, and how much log each run found. A peer answers `RESTORED` if it has seen a higher
// boot number, a run id that is not in the list, or more log in one run than the node found at the start of the next.
//
// peer-run-ids.ts lists the copies that peers cannot recognise.
import { BadFrameError, type RunRecord, limits } from '@quorate/protocol'
import type { Storage } from '@quorate/storage'
import { Packr } from 'msgpackr'

/** Name of the file in the data directory that holds the node's own run ids. */
const RUN_IDS_FILE = 'lives'
const FORMAT = 1
const packr = new Packr({ useRecords: false, structuredClone: false })

/**
 * Returns the recorded runs, newest first. Throws `DamageError` or `BadFrameError` for an unreadable file, because without its run ids
 * peers would mistake the directory for an old copy.
 */
export function readRunIds(storage: Pick<Storage, 'readFile'>): readonly RunRecord[] {
  const bytes = storage.readFile(RUN_IDS_FILE)
  return bytes === null ? [] : (decodeRunFile(RUN_IDS_FILE, bytes) as readonly RunRecord[])
}

/** Writes the run ids. Nothing may be sent to a peer until the promise resolves, because only then are they durable. */
export async function writeRunIds(
  storage: Pick<Storage, 'writeFile'>,
  runs: readonly RunRecord[],
): Promise<void> {
  await storage.writeFile(RUN_IDS_FILE, encodeRunFile(runs.slice(0, limits.earlierRuns)))
}

export const encodeRunFile = (runs: readonly unknown[]): Uint8Array => packr.pack([FORMAT, runs])

export function decodeRunFile(name: string, bytes: Uint8Array): readonly unknown[] {
  const decoded: unknown = packr.unpack(bytes)
  if (!Array.isArray(decoded) || decoded[0] !== FORMAT || !Array.isArray(decoded[1]))
    throw new BadFrameError(`the file "${name}" in the data directory has an unsupported format`)
  return decoded[1]
}
