// Proves that the databases of a mirror are distinct. Addresses and numbers cannot: a server has several names, a cluster has several
// nodes, and some servers ignore SELECT. A mirror would then delete keys that it has just copied, or keys of its own source.
//
// A mirror refuses to start if a database appears twice.
import { HintedError, UsageError } from '../exit-code.ts'
import type { Database } from './database.ts'
import type { PrefixSelection } from './key-selection.ts'
import { KeyError, nullForKeyError } from './resp.ts'
import { temporaryKeyFor } from './temporary-key.ts'

/** The key expires by itself if the copy dies before it has deleted the key. */
const PROBE_TTL_MS = String(10 * 60_000)

/** Writes a temporary key into the target, and fails if one of the other databases shows it. */
export async function checkDistinct(
  target: Database,
  others: readonly Database[],
  { prefixes }: PrefixSelection,
): Promise<void> {
  // A token or an ACL may allow only the selected prefixes.
  const probe = temporaryKeyFor(prefixes[0] ?? '', target.slotPrefix)
  const node = target.nodeOf(probe)
  await node.send(['SET', probe, '', 'PX', PROBE_TTL_MS]).catch((error: unknown) => {
    throw error instanceof KeyError
      ? new HintedError(`${target.name}: cannot write: ${error.message}`)
      : error
  })
  const answers = await Promise.all(others.map(async (other) => (await other.exist([probe]))[0]))
  await node.send(['DEL', probe]).catch(nullForKeyError)
  const same = others[answers.indexOf(true)]
  if (same !== undefined)
    throw new UsageError(
      `${same.name} and ${target.name} are the same database, so --mirror copied and deleted nothing`,
    )
}
