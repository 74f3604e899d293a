// Sends the commands of a transcript to a server: alone, each in a transaction of its own, or each from a script.
import assert from 'node:assert/strict'
import { commandNameOf, keyCommands, keysIn } from '@quorate/redis-commands'
import { slotOf } from '@quorate/protocol'
import { RespClient, splitArgs } from '../../shared/store/resp-client.ts'
import { asRedis74 } from './equivalent-replies.ts'
import type { TranscriptFile } from './transcript-files.ts'
import {
  abridge,
  type Answers,
  expectedAnswer,
  NOT_QUEUED,
  type Section,
  type Side,
  type Step,
  type Way,
} from './transcript.ts'

/** A section with one of these commands is only sent as it is written, because another MULTI would change its meaning. */
const CONNECTION_STATE = /^(?:multi|watch|[ps]?subscribe)$/

/** The number of databases that redis-server has by default. */
const DATABASES = 16

const [MULTI, EXEC] = [splitArgs('MULTI'), splitArgs('EXEC')]

interface Server {
  readonly side: Side
  readonly port: number
}

/** Returns the keys of a key command, or null for any other command. */
export function keysOf({ argv }: Step): readonly Buffer[] | null {
  const name = commandNameOf(argv)
  const command = Object.hasOwn(keyCommands, name) ? keyCommands[name] : undefined
  return command === undefined ? null : keysIn(command, argv.slice(1))
}

/** Returns the steps of a section that can be sent in the given way. The port runs only a key command of one slot in a script. */
export function stepsSent({ steps }: Section, way: Way): readonly Step[] {
  if (way === 'alone') return steps
  if (steps.some(({ argv }) => CONNECTION_STATE.test(commandNameOf(argv)))) return []
  return steps.filter((step) => {
    const keys = keysOf(step)
    return keys !== null && new Set(keys.map((key) => slotOf(key))).size <= 1
  })
}

/** Resolves with the answers to the steps that were sent in the given way. The other steps of their sections are sent alone. */
export async function replay(sections: readonly Section[], server: Server, way: Way): Promise<Answers> {
  const answers: [Step, string][] = []
  const sent = sections.filter((section) => stepsSent(section, way).length > 0)
  // Concurrent commands share the node's commits and turns of the event loop, which saves processor time.
  const waiting = sent.filter(staysInDatabase)
  const work = async (database: number): Promise<void> => {
    for (let section = waiting.shift(); section !== undefined; section = waiting.shift())
      answers.push(...(await replaySection(section, server, way, database)))
  }
  await Promise.all(Array.from({ length: DATABASES }, (_, database) => work(database)))
  for (const section of sent.filter((one) => !staysInDatabase(one)))
    answers.push(...(await replaySection(section, server, way, null)))
  return new Map(answers)
}

/** Describes each answer of a replay that is not the one in the file. */
export function wrongAnswers(
  { name, sections }: TranscriptFile,
  answers: Answers,
  side: Side,
  way: Way,
): string[] {
  return sections
    .flatMap((section) => stepsSent(section, way))
    .flatMap((step) => {
      const [expected = 'a recorded answer', received] = [expectedAnswer(step, side, way), answers.get(step)]
      return received === expected
        ? []
        : [`${name}:${step.line}: ${step.command}\n  expected ${expected}\n  received ${received}`]
    })
}

const staysInDatabase = ({ steps }: Section): boolean =>
  steps.every((step) => step.client === 1 && (keysOf(step) !== null || commandNameOf(step.argv) === 'eval'))

/** If `database` is null, the section has the whole server to itself, and begins in database 0. */
async function replaySection(
  section: Section,
  server: Server,
  way: Way,
  database: number | null,
): Promise<[Step, string][]> {
  const answers: [Step, string][] = []
  const sent = new Set(stepsSent(section, way))
  const first = await RespClient.open(server.port)
  let second: RespClient | undefined
  try {
    for (const command of database === null ? ['FLUSHALL'] : [`SELECT ${database}`, 'FLUSHDB'])
      assert.equal(await first.request(splitArgs(command)), '+OK')
    if (section.resp === 3) await first.request(splitArgs('HELLO 3'))
    for (const step of section.steps) {
      const client = step.client === 1 ? first : (second ??= await RespClient.open(server.port))
      const answer = await send(client, step, sent.has(step) ? way : 'alone', section.resp)
      if (sent.has(step)) answers.push([step, abridge(server.side === 'redis' ? asRedis74(answer) : answer)])
    }
    return answers
  } finally {
    first.close()
    second?.close()
  }
}

async function send(client: RespClient, step: Step, way: Way, resp: 2 | 3): Promise<string> {
  const { argv, isApproximate } = step
  if (argv.length === 0) return client.next()
  if (way === 'alone') return client.request(argv, isApproximate)
  if (way === 'in MULTI') return sendInMulti(client, step)
  const keys = keysOf(step)?.slice(0, 1) ?? []
  const script = `redis.setresp(${resp}) return redis.pcall(unpack(ARGV))`
  return client.request([...splitArgs(`EVAL "${script}" ${keys.length}`), ...keys, ...argv], isApproximate)
}

async function sendInMulti(client: RespClient, { argv, isApproximate }: Step): Promise<string> {
  client.send(MULTI, argv, EXEC)
  assert.equal(await client.next(), '+OK')
  const [queued, executed] = [await client.next(), await client.next(isApproximate)]
  if (queued !== '+QUEUED' && executed.startsWith('-EXECABORT')) return NOT_QUEUED + queued
  return /^\[(.*)\]$/.exec(executed)?.[1] ?? `EXEC: ${executed}`
}
