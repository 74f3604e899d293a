// Sends the same generated commands to redis-server and to Quorate, alone, in MULTI and from scripts, and compares the replies.
import { SeededRandom } from '../seeded-random.ts'
import { CommandGenerator } from './collection-commands.ts'
import { RespClient } from '../store/resp-client.ts'

export const ROUND_COMMANDS = 1000
/** In this database all keys share a slot. */
const PINNED_DATABASE = '16'
const SHOWN_CHARACTERS = 400

type Way = 'alone' | 'multi' | 'script' | 'script with RESP3'

const UNORDERED = /^(?:HKEYS|HVALS|HGETALL|SMEMBERS|SINTER|SUNION|SDIFF|SPOP|.RAND.*)$/

/** A group or a consumer may be named BLOCK too. */
const mayBlock = ([name = '', ...args]: readonly string[]): boolean =>
  name.startsWith('B') ||
  (name.startsWith('XREAD') && args.slice(args[0] === 'GROUP' ? 3 : 0).includes('BLOCK'))

const send = (client: RespClient, words: readonly string[]): Promise<string> =>
  client.request(words.map((word) => Buffer.from(word, 'latin1')))

async function execute(client: RespClient, way: Way, words: readonly string[]): Promise<string> {
  if (way === 'alone') return send(client, words)
  if (way === 'multi')
    return [await send(client, ['MULTI']), await send(client, words), await send(client, ['EXEC'])].join(' ')
  return send(client, [
    'EVAL',
    `redis.setresp(${way === 'script' ? 2 : 3}) return redis.pcall(unpack(ARGV))`,
    '0',
    ...words,
  ])
}

/** Removes the idle times and the times of deliveries, which come before the count at the end of a pending entry. */
const withoutTimes = (name: string, reply: string): string =>
  name === 'XPENDING' || name === 'XINFO'
    ? reply
        .replaceAll(/("(?:idle|seen-time)",? ?:? ?):\d+/g, '$1')
        .replaceAll(/(?<=", ):\d+(?=, :-?\d+\])/g, '')
    : reply

/** Removes what may differ: the order of unordered members, the shape of Redis's radix tree, and the sign of a score of zero. */
function normalize([name = '']: readonly string[], way: Way, reply: string): string {
  // Redis 7.0 lets a huge timeout overflow, and then calls it negative.
  const text = withoutTimes(name, reply)
    .replace('timeout is out of range', 'timeout is negative')
    .replaceAll(/("radix-tree-\w+", ):\d+/g, '$1')
    .replaceAll(/(?<=[",])-0(?![.\d])/g, '0')
  // A map loses its order in a Lua table.
  const isUnordered =
    UNORDERED.test(name) ||
    (way === 'script with RESP3' && text.includes('"') && /^X(?:READ|INFO)/.test(name))
  return isUnordered
    ? text
        .split(/, |([[\]{}])/)
        .toSorted()
        .join(' ')
    : text
}

const abridge = (text: string): string => text.replaceAll(/p{40,}/g, 'p…').slice(0, SHOWN_CHARACTERS)

/** Runs one round on empty databases. Resolves with the first difference, after which the data may differ too, or with null. */
export async function compareRound(
  seed: number,
  redisPort: number,
  quoratePort: number,
): Promise<string | null> {
  const generator = new CommandGenerator(new SeededRandom(seed, 'commands'))
  const [redis, quorate] = await Promise.all([RespClient.open(redisPort), RespClient.open(quoratePort)])
  const resp = generator.pick(['2', '3'])
  try {
    await send(quorate, ['SELECT', PINNED_DATABASE])
    for (const words of [['HELLO', resp], ['FLUSHDB']])
      await Promise.all([send(redis, words), send(quorate, words)])
    for (let step = 0; step < ROUND_COMMANDS; step += 1) {
      const words = generator.next()
      // A blocking command would wait if it were sent alone, and Redis 7.0 refuses it in a script.
      const way = mayBlock(words)
        ? 'multi'
        : generator.pick<Way>(['alone', 'alone', 'alone', 'multi', 'script', 'script with RESP3'])
      const actual = await execute(quorate, way, words)
      // A misplaced argument can become an empty or very long key, which only Redis accepts.
      if (actual.includes('-ERR a key must be')) continue
      // The SORT of Redis 7.0 fails if an earlier command has left ERANGE in `errno`. Parsing a score clears it.
      if (words[0]?.startsWith('SORT') === true) await send(redis, ['ZADD', 'absent', 'XX', '1.5', 'member'])
      const expected = await execute(redis, way, words)
      if (normalize(words, way, expected) === normalize(words, way, actual)) continue
      const lines = [
        `seed ${seed}, step ${step}, RESP${resp}, ${way}: ${JSON.stringify(words)}`,
        `Redis:   ${expected}`,
        `Quorate: ${actual}`,
      ]
      return lines.map(abridge).join('\n  ')
    }
    return null
  } finally {
    redis.close()
    quorate.close()
  }
}
