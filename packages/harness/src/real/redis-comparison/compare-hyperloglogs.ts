// Sends the same generated commands on HyperLogLogs to redis-server and to Quorate, and compares the replies and the stored bytes.
import { SeededRandom } from '../../shared/seeded-random.ts'
import { splitArgs } from '../../shared/store/resp-client.ts'
import { type ComparedConnections, pipeline, TOKEN_PREFIX, type Words } from './compared-connections.ts'

const STEPS = 40
const KEYS = [1, 2, 3].map((number) => `${TOKEN_PREFIX}{h}${number}`)
/** Redis's PFCOUNT stores the count in the header, and Quorate's does not. So each server counts a copy. */
const COPY = `${TOKEN_PREFIX}{h}copy`
const SHOWN_CHARACTERS = 400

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

/** Runs one round on empty databases, with each step as a pipeline. Resolves with the first difference, or with null. */
export async function compareHyperLogLogs(
  seed: number,
  { redis, quorate }: ComparedConnections,
): Promise<string | null> {
  const random = new SeededRandom(seed, 'hyperloglogs')
  for (let step = 0; step < STEPS; step += 1) {
    const key = random.pick(KEYS)
    const commands = [...nextCommands(random, key), ['GET', key]]
    const [expected, actual] = await Promise.all([pipeline(redis, commands), pipeline(quorate, commands)])
    const at = expected.findIndex((reply, index) => reply !== actual[index])
    if (at === -1) continue
    return [
      `step ${step}: ${String(commands[at]?.[0])}`,
      `Redis:   ${expected[at]}`,
      `Quorate: ${actual[at]}`,
    ]
      .map((line) => line.slice(0, SHOWN_CHARACTERS))
      .join('\n  ')
  }
  // A value moves in either direction, here with the count that Redis has stored in it.
  for (const [key, from, to] of KEYS.flatMap((one) => [
    [one, quorate, redis] as const,
    [one, redis, quorate] as const,
  ])) {
    const [count, value = 'nil'] = await pipeline(from, [
      ['PFCOUNT', key],
      ['GET', key],
    ])
    if (value === 'nil') continue
    const [, moved] = await pipeline(to, [
      ['SET', COPY, ...splitArgs(value)],
      ['PFCOUNT', COPY],
    ])
    if (moved !== count) return `${key} counts ${count}, but ${moved} in the other server`
  }
  return null
}
