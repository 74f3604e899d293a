// Sends the same generated commands to redis-server and to Quorate, alone, in MULTI and from scripts, in pipelines of all lengths, and
// compares the replies, and the hits and misses of INFO.
import { SeededRandom } from '../../shared/seeded-random.ts'
import { CommandGenerator, type GeneratedCommand, type Grammar } from './collection-commands.ts'
import { type ComparedConnections, pipeline, type Words } from './compared-connections.ts'
import { areEquivalent } from './equivalent-replies.ts'
import type { RespClient } from '../../shared/store/resp-client.ts'

const ROUND_COMMANDS: Readonly<Record<Grammar, number>> = { collections: 1000, 'field expiry': 400 }
const PIPELINE_LENGTHS = [1, 1, 1, 1, 2, 3, 8, 30]
/** A misplaced argument can become a key that only Redis accepts: empty, very long, in another slot, or outside the token's prefix. */
const REFUSED_KEY = /-ERR a key must be|CROSSSLOT|NOPERM/
/** A DEL is atomic only for each slot, so it deletes the keys that Quorate accepts, as it does in Redis. Only the replies differ. */
const PARTLY_DONE = 'a part may have been done'
const EXPIRY_MS_MAX = 30_000
const PIPELINES_PER_EXPIRY = 8
const SHOWN_CHARACTERS = 400

type Way = 'alone' | 'multi' | 'script' | 'script with RESP3'

interface Step extends GeneratedCommand {
  readonly way: Way
}

/** A group or a consumer may be named BLOCK too. */
const mayBlock = ([name = '', ...args]: readonly string[]): boolean =>
  name.startsWith('B') ||
  (name.startsWith('XREAD') && args.slice(args[0] === 'GROUP' ? 3 : 0).includes('BLOCK'))

function commandsOf({ words, way }: Step): Words[] {
  if (way === 'alone') return [words]
  if (way === 'multi') return [['MULTI'], words, ['EXEC']]
  return [
    ['EVAL', `redis.setresp(${way === 'script' ? 2 : 3}) return redis.pcall(unpack(ARGV))`, '0', ...words],
  ]
}

/** Sends all steps in one pipeline, and resolves with the replies of each. */
async function execute(client: RespClient, steps: readonly Step[]): Promise<Map<Step, string>> {
  const replies = await pipeline(client, steps.flatMap(commandsOf))
  return new Map(steps.map((step) => [step, replies.splice(0, commandsOf(step).length).join(' ')]))
}

function nextStep(generator: CommandGenerator): Step {
  const command = generator.next()
  const way = generator.pick<Way>(['alone', 'alone', 'alone', 'multi', 'script', 'script with RESP3'])
  // A blocking command would wait if it were sent alone.
  return { ...command, way: way === 'alone' && mayBlock(command.words) ? 'multi' : way }
}

const abridge = (text: string): string => text.replaceAll(/p{40,}/g, 'p…').slice(0, SHOWN_CHARACTERS)

/**
 * False for a command whose hits and misses may differ from those of Redis. Redis looks each stream of an XREAD up twice, counts the keys
 * of SORT's patterns, and counts an SPOP that takes a whole set. A command with bad arguments may fail before or after its lookup.
 * A key of the wrong type that is named twice counts once in Redis.
 */
function countsAlike(
  { words: [name = '', ...args], isGarbled }: Step,
  reply: string,
  generator: CommandGenerator,
): boolean {
  if (isGarbled || /-(?!WRONGTYPE)[A-Z]{3,} /.test(reply) || name.startsWith('XREAD')) return false
  if (reply.includes('-WRONGTYPE') && generator.repeatsKey(args)) return false
  if (name.startsWith('SORT')) return !args.some((word) => word.includes('*'))
  return name !== 'SPOP' || args.length === 1
}

/** Resolves with `keyspace_hits` and `keyspace_misses`. */
async function lookupsOf(client: RespClient): Promise<[hits: number, misses: number]> {
  const [info = ''] = await pipeline(client, [['INFO', 'stats']])
  const field = (name: string): number => Number(new RegExp(`keyspace_${name}:(\\d+)`).exec(info)?.[1])
  return [field('hits'), field('misses')]
}

/** Returns a function that resolves with the hits and misses since its last call. */
async function followLookups(client: RespClient): Promise<() => Promise<string>> {
  let before = await lookupsOf(client)
  return async () => {
    const now = await lookupsOf(client)
    const text = `${now[0] - before[0]} hits and ${now[1] - before[1]} misses`
    before = now
    return text
  }
}

/**
 * Lets some fields expire on both servers. Redis counts an expired field until it has removed it, which HMGET makes it do. Quorate may
 * still store the fields afterwards, and must hide them from the next commands.
 */
async function letFieldsExpire(generator: CommandGenerator, clients: readonly RespClient[]): Promise<void> {
  const { key, names } = generator.someFields()
  const expire = async (client: RespClient): Promise<void> => {
    await pipeline(client, [['HPEXPIRE', key, '1', 'FIELDS', String(names.length), ...names]])
    const deadlineMs = performance.now() + EXPIRY_MS_MAX
    while ((await pipeline(client, [['HMGET', key, ...names]]))[0]?.includes('"') === true)
      if (performance.now() > deadlineMs) throw new Error(`the fields of ${key} do not expire`)
  }
  await Promise.all(clients.map(expire))
}

/** Runs one round on empty databases. Resolves with the first difference, after which the data may differ too, or with null. */
export async function compareCollections(
  seed: number,
  { redis, quorate, operator, keyPrefix }: ComparedConnections,
  grammar: Grammar = 'collections',
): Promise<string | null> {
  const generator = new CommandGenerator(new SeededRandom(seed, 'commands'), keyPrefix, grammar)
  const resp = generator.pick(['2', '3'])
  await Promise.all([redis, quorate].map((client) => pipeline(client, [['HELLO', resp]])))
  const [ofRedis, ofQuorate] = await Promise.all([followLookups(redis), followLookups(operator)])
  for (let sent = 0, pipelines = 1; sent < ROUND_COMMANDS[grammar]; pipelines += 1) {
    if (grammar === 'field expiry' && pipelines % PIPELINES_PER_EXPIRY === 0) {
      await letFieldsExpire(generator, [redis, quorate])
      await Promise.all([ofRedis(), ofQuorate()])
    }
    const length = Math.min(generator.pick(PIPELINE_LENGTHS), ROUND_COMMANDS[grammar] - sent)
    const steps = Array.from({ length }, () => nextStep(generator))
    const actuals = await execute(quorate, steps)
    const isRefused = (step: Step): boolean => step.isGarbled && REFUSED_KEY.test(actuals.get(step) ?? '')
    const executed = steps.filter((step) => !isRefused(step) || actuals.get(step)?.includes(PARTLY_DONE))
    for (const [step, expected] of await execute(redis, executed)) {
      const { words, way } = step
      const actual = actuals.get(step) ?? ''
      if (isRefused(step) || areEquivalent(step, expected, actual)) continue
      const place = `step ${sent + steps.indexOf(step)} in the pipeline of steps ${sent} to ${sent + length - 1}`
      const lines = [
        `${place}, RESP${resp}, ${way}: ${JSON.stringify(words)}`,
        `Redis:   ${expected}`,
        `Quorate: ${actual}`,
      ]
      return lines.map(abridge).join('\n  ')
    }
    const [expected, actual] = await Promise.all([ofRedis(), ofQuorate()])
    if (expected !== actual && steps.every((step) => countsAlike(step, actuals.get(step) ?? '', generator))) {
      const commands = steps.map(({ way, words }) => `${way}: ${JSON.stringify(words)}`)
      return [`the pipeline from step ${sent}`, ...commands, `Redis:   ${expected}`, `Quorate: ${actual}`]
        .map(abridge)
        .join('\n  ')
    }
    sent += length
  }
  return null
}
