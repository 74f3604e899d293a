// Keys of 16 KiB.
import type { Row } from '../row.ts'

const keyOf = (prefix: string): string => prefix.padEnd(16_384, 'k')

/** The value has pages, so its owner record holds the key too. */
const field = 'v'.repeat(5_000)

export const longKeys: readonly Row[] = [
  {
    name: 'plain entry, long key',
    prefix: 'long-key:',
    write: async (writer) => {
      await writer.cache.set(keyOf('long-key:'), 1, { ttl: 3_600_000 })
      return ({ cache }) => cache.get(keyOf('long-key:'))
    },
    outcomes: { kept: 1, lost: undefined },
  },
  {
    name: 'Redis database 16, long key, collections',
    prefix: 'long-hash:',
    write: async (writer) => {
      await writer.redis(16).hset(keyOf('long-hash:'), 'a', field, 'b', field)
      return (app) => app.redis(16).hstrlen(keyOf('long-hash:'), 'b')
    },
    outcomes: { kept: field.length, lost: 0 },
  },
]
