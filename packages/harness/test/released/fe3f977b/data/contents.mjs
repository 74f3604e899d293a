// What was written into the data directories beside this file: all that 66dfe779 wrote into its own, and what `features.mjs` writes.
import { checkCollections, checkDeadlines, checkQueue, checkTags, checkValues, keysOf } from './features.mjs'

export * from '../../66dfe779/data/contents.mjs'

/** The `early` data is in a checkpoint, and the `late` data is in the log alone. */
const names = ['early', 'late']

export const features = {
  keys: names.flatMap(keysOf),
  /** The client chooses the keys of the state of tags, and BullMQ chooses those of its queues. */
  prefixes: ['\0tags{', '\0db16\0{16}bull:'],
  async check(clients) {
    for (const name of names)
      for (const check of [checkValues, checkTags, checkDeadlines, checkCollections, checkQueue])
        await check(name, clients)
  },
}
