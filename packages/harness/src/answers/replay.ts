// Sends the commands of a transcript to a server: alone, each in a transaction of its own, or each from a script.
import assert from 'node:assert/strict'
import { commandNameOf, keyCommands, keysIn } from '@quorate/commands'
import { slotOf } from '@quorate/protocol'
import { RespClient, splitArgs } from './resp-client.ts'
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

const [MULTI, EXEC, FLUSHALL] = [splitArgs('MULTI'), splitArgs('EXEC'), splitArgs('FLUSHALL')]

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
export async function replay(sections: readonly Section[], port: number, way: Way): Promise<Answers> {
  const answers: Answers = new Map()
  for (const section of sections) {
    const sent = new Set(stepsSent(section, way))
    if (sent.size === 0) continue
    const clients = new Map([[1, await RespClient.open(port)]])
    try {
      assert.equal(await clients.get(1)?.request(FLUSHALL), '+OK')
      if (section.resp === 3) await clients.get(1)?.request(splitArgs('HELLO 3'))
      for (const step of section.steps) {
        const client = clients.get(step.client) ?? (await RespClient.open(port))
        clients.set(step.client, client)
        const answer = await send(client, step, sent.has(step) ? way : 'alone', section.resp)
        if (sent.has(step)) answers.set(step, abridge(answer))
      }
    } finally {
      for (const client of clients.values()) client.close()
    }
  }
  return answers
}

/** Replays a file, and describes each answer that is not the recorded one. */
export async function wrongAnswers(
  { name, sections }: TranscriptFile,
  port: number,
  side: Side,
  way: Way,
): Promise<string[]> {
  return [...(await replay(sections, port, way))].flatMap(([step, answer]) => {
    const expected = expectedAnswer(step, side, way)
    return answer === expected
      ? []
      : [
          `${name}:${step.line}: ${step.command}\n  expected ${expected ?? 'a recorded answer'}\n  received ${answer}`,
        ]
  })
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
