// What Redis clients write.
import type { Row } from '../row.ts'

function database(number: number): Row {
  const prefix = `redis-${number}:`
  const bytes = Buffer.from([255, 0, number])
  return {
    name: `Redis database ${number}`,
    prefix,
    write: async (writer) => {
      await writer.redis(number).set(`${prefix}bytes`, bytes, 'EX', 3_600)
      return async (app) => {
        const redis = app.redis(number)
        const keys = await redis.keys(`${prefix}*`)
        return [keys, await redis.getBuffer(`${prefix}bytes`), (await redis.ttl(`${prefix}bytes`)) > 0]
      }
    },
    outcomes: { kept: [[`${prefix}bytes`], bytes, true], lost: [[], null, false] },
  }
}

/** Redlock's locks and the marks of handled messages are both written like this. */
const mark: Row = {
  name: 'Redis SET NX EX',
  prefix: 'handled:',
  write: async (writer) => {
    const first = await writer.redis().set('handled:1', 'mine', 'EX', 3_600, 'NX')
    return async (app) => [first, await app.redis().set('handled:1', 'yours', 'EX', 3_600, 'NX')]
  },
  outcomes: { kept: ['OK', null], lost: ['OK', 'OK'] },
}

export const redis: readonly Row[] = [mark, ...Array.from({ length: 16 }, (_, number) => database(number))]
