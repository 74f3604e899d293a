// Sends the same generated commands on HyperLogLogs to redis-server and to Quorate, and compares the replies and the stored bytes.
import { SeededRandom } from '../seeded-random.ts'
import { RespClient, splitArgs } from '../store/resp-client.ts'

const STEPS = 40
const KEYS = ['{h}1', '{h}2', '{h}3']
/** Redis's PFCOUNT stores the count in the header, and Quorate's does not. So each server counts a copy. */
const COPY = '{h}copy'
const SHOWN_CHARACTERS = 400

type Words = readonly (string | Uint8Array)[]

const send = (client: RespClient, words: Words): Promise<string> =>
  client.request(words.map((word) => Buffer.from(word)))

/** Redis keeps the first elements of a PFADD that meets a corrupt opcode later, so a corrupted value gets one element at a time. */
function nextCommands(random: SeededRandom, key: string): Words[] {
  const element = (): Words[number] =>
    random.chance(0.5) ? String(random.below(5_000)) : random.bytes(random.below(40))
  if (random.chance(0.1)) return [['DEL', key]]
  if (random.chance(0.15)) return [['PFMERGE', key, ...random.shuffle(KEYS).slice(random.below(4))]]
  if (random.chance(0.1)) return [['PFCOUNT', key, random.pick(KEYS)]]
  const copy = ['COPY', key, COPY, 'REPLACE']
  if (random.chance(0.2))
    return [
      copy,
      ['SETRANGE', COPY, String(random.wholeOfAnyScale(1, 3_000) - 1), random.bytes(1)],
      ['PFCOUNT', COPY, key],
      ['PFADD', COPY, element()],
      ['GET', COPY],
      ['PFCOUNT', COPY],
      ['DEL', COPY],
    ]
  return [
    ['PFADD', key, ...Array.from({ length: random.wholeOfAnyScale(1, 2_000) }, element)],
    copy,
    ['PFCOUNT', COPY],
    ['DEL', COPY],
  ]
}

/** Runs one round on empty databases. Resolves with the first difference, or with null. */
export async function compareHyperLogLogs(
  seed: number,
  redisPort: number,
  quoratePort: number,
): Promise<string | null> {
  const random = new SeededRandom(seed, 'hyperloglogs')
  const [redis, quorate] = await Promise.all([RespClient.open(redisPort), RespClient.open(quoratePort)])
  const sendBoth = (words: Words): Promise<[string, string]> =>
    Promise.all([send(redis, words), send(quorate, words)])
  try {
    await sendBoth(['DEL', COPY, ...KEYS])
    for (let step = 0; step < STEPS; step += 1) {
      const key = random.pick(KEYS)
      for (const words of [...nextCommands(random, key), ['GET', key]]) {
        const [expected, actual] = await sendBoth(words)
        if (expected === actual) continue
        return [
          `seed ${seed}, step ${step}: ${String(words[0])}`,
          `Redis:   ${expected}`,
          `Quorate: ${actual}`,
        ]
          .map((line) => line.slice(0, SHOWN_CHARACTERS))
          .join('\n  ')
      }
    }
    // A value moves in either direction, here with the count that Redis has stored in it.
    for (const [key, from, to] of KEYS.flatMap((one) => [
      [one, quorate, redis] as const,
      [one, redis, quorate] as const,
    ])) {
      const count = await send(from, ['PFCOUNT', key])
      const value = await send(from, ['GET', key])
      if (value === 'nil') continue
      await send(to, ['SET', COPY, ...splitArgs(value)])
      const moved = await send(to, ['PFCOUNT', COPY])
      if (moved !== count) return `seed ${seed}: ${key} counts ${count}, but ${moved} in the other server`
    }
    return null
  } finally {
    redis.close()
    quorate.close()
  }
}
