// What was written into the data directories beside this file: all that c4ab187b wrote into its own, and what `features.mjs` writes.
import assert from 'node:assert/strict'
import { features as before } from '../../c4ab187b/data/contents.mjs'
import { checkFilter, keysOf, preferLeaders } from './features.mjs'

export * from '../../66dfe779/data/contents.mjs'

/** The level of the clusters, whose directories have format 9. */
export const level = 14

/** The `early` data is in a checkpoint, and the `late` data is in the log alone. */
const names = ['early', 'late']

export const features = {
  keys: [...before.keys, ...names.flatMap(keysOf)],
  prefixes: before.prefixes,
  async check(clients) {
    await before.check(clients)
    for (const name of names) await checkFilter(name, clients)
    assert.deepEqual((await clients.cache.admin.view()).preferLeaders, preferLeaders.late)
  },
}
