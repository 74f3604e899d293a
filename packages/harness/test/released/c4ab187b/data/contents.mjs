// What was written into the data directories beside this file: all that b404f5d9 wrote into its own, and what `features.mjs` writes.
import { features as before } from '../../b404f5d9/data/contents.mjs'
import { checks, keysOf } from './features.mjs'

export * from '../../66dfe779/data/contents.mjs'

/** The level of the clusters, whose directories have format 8. */
export const level = 13

/** The `early` data is in a checkpoint, and the `late` data is in the log alone. */
const names = ['early', 'late']

export const features = {
  keys: [...before.keys, ...names.flatMap(keysOf)],
  prefixes: before.prefixes,
  async check(clients) {
    await before.check(clients)
    for (const name of names) for (const check of checks) await check(name, clients)
  },
}
