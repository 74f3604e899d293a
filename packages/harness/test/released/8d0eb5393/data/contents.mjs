// What was written into the data directories beside this file: all that 81f21308 wrote into its own, and what `features.mjs` writes.
import { features as before } from '../../81f21308/data/contents.mjs'
import { changed, checkChanged, checkDocuments, documentOf, keysOf } from './features.mjs'

export * from '../../66dfe779/data/contents.mjs'

/** The level of the clusters, whose directories have format 11. */
export const level = 15

/** The `early` data is in a checkpoint, and the `late` data is in the log alone. */
const names = ['early', 'late']

/** Texts that each node keeps in its value files. */
export const inValueFiles = [...keysOf('early').slice(1), ...Object.values(changed)].map((key) =>
  documentOf(key),
)

export const features = {
  keys: [...before.keys, ...names.flatMap(keysOf), changed.replaced],
  prefixes: before.prefixes,
  async check(clients) {
    await before.check(clients)
    for (const name of names) await checkDocuments(name, clients)
    await checkChanged(clients)
  },
}
