// What was written into the data directories beside this file: all that 02fa112 wrote into its own, and what has come since.
export * from '../../02fa112/data/contents.mjs'

const DAY = 86_400_000

/** An operator has raised the limit of the bounded cluster from 32 to 48 MiB. */
export const shardBytesMax = { alone: 0, bounded: 24 * 2 ** 20 }

/** `held` was taken by a program that died with the nodes, and `released` was given back. */
export const locks = ['early', 'late'].map((when) => ({
  held: `${when}:lock:held`,
  released: `${when}:lock:released`,
  options: { holder: `web-${when}`, ttl: DAY },
}))

/** Each was changed while a program watched it and another one had it in its near cache. */
export const followed = ['early', 'late'].map((when) => ({ key: `${when}:followed`, value: 'second' }))

/** What Redis clients wrote with `SET`. */
export const redis = ['early', 'late'].flatMap((when) => [
  { when, database: 0, key: `${when}:redis:text`, value: 'Zürich', flags: [] },
  { when, database: 0, key: `${when}:redis:mark`, value: 'mine', flags: ['NX', 'PX', DAY] },
  { when, database: 1, key: `${when}:redis:text`, value: '42', flags: [] },
  { when, database: 15, key: `${when}:redis:text`, value: 'the last database', flags: ['PX', DAY] },
])
