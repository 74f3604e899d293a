// What was written into the data directories beside this file: all that 8d0eb5393 wrote into its own, and what `features.mjs` writes.
import { features as before } from '../../8d0eb5393/data/contents.mjs'
import {
  checkDatabases,
  checkInheritedTags,
  checkStaleWindows,
  checkValues,
  prefixesOf,
} from './features.mjs'

export * from '../../66dfe779/data/contents.mjs'
export { inValueFiles } from '../../8d0eb5393/data/contents.mjs'

/** The level of the clusters, whose directories have format 12. */
export const level = 16

/** The `early` data is in a checkpoint, and the `late` data is in the log alone. */
const names = ['early', 'late']

export const features = {
  keys: before.keys,
  prefixes: [...before.prefixes, ...names.flatMap(prefixesOf)],
  async check(clients) {
    await before.check(clients)
    for (const name of names)
      for (const check of [checkValues, checkStaleWindows, checkInheritedTags, checkDatabases])
        await check(name, clients)
  },
}
