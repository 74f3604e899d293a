// Sends Redis calls that are too large for a node's main thread or near that limit, and checks their replies.
import type { Redis } from 'ioredis'
import { isDeepStrictEqual } from 'node:util'

const SIZES = [2_000, 8_000, 30_000]
const BYTES_PER_MEMBER = 100
const COUNT_SCRIPT = "return #redis.call('smembers', KEYS[1])"

/** Makes one round of calls on keys with the hash tag `tag`, which nobody else may use. Rejects if a call fails or a reply is wrong. */
export async function sendLargeCalls(redis: Redis, tag: string, round: number): Promise<void> {
  const size = SIZES[round % SIZES.length] ?? 0
  const [all, half, text] = [`{${tag}}all`, `{${tag}}half`, `{${tag}}text`]
  const members = Array.from({ length: size }, (_, index) => `${round}:${index}`)
  const odd = members.filter((_, index) => index % 2 === 1)
  const value = String(round).padEnd(size * BYTES_PER_MEMBER, tag)
  const check = (call: string, reply: unknown, expected: unknown): void => {
    if (!isDeepStrictEqual(reply, expected))
      throw new Error(`${call} with ${size} members returned ${String(reply).slice(0, 200)}`)
  }
  check('SADD', [await redis.sadd(all, members), await redis.sadd(half, odd)], [size, odd.length])
  check('SINTER', (await redis.sinter(all, half)).toSorted(), odd.toSorted())
  check('EVAL_RO', await redis.eval_ro(COUNT_SCRIPT, 1, all), size)
  const [listed] = (await redis.multi().smembers(all).ttl(all).exec()) ?? []
  check('MULTI', new Set([listed?.[1]].flat()), new Set(members))
  check('SREM', await redis.srem(all, odd), odd.length)
  check('SUNIONSTORE', await redis.sunionstore(half, all, half), size)
  check('SET and GET', [await redis.set(text, value), await redis.get(text)], ['OK', value])
  check('KEYS', (await redis.keys(`*${tag}}*al?`)).toSorted(), [all, half])
  check('DEL', await redis.del(all, half, text), 3)
}
