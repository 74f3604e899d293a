// A command that adds many members runs in the leader's worker, where it cannot delay the heartbeats.
import { encodeProgramReply, ErrorReply, limitError } from '@quorate/commands'
import type { RawClient } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { startNodes } from '../support/node-ports.ts'
import { commandOf } from '../support/scripted-port.ts'

const { open } = await startNodes(['n1'])

function adding(name: string, key: string, count: number): string {
  const members = Array.from({ length: count }, (_, at) => (name === 'SADD' ? [`${at}`] : [`${at}`, `${at}`]))
  return commandOf(name, key, ...members.flat()).slice(0, -2)
}

/** Records how each program with many members is sent. The first programs get the `results` instead of running. */
async function openRecording(...results) {
  const port = await open()
  const raw = port.cache as unknown as RawClient
  const run = raw.runProgram.bind(raw)
  const sent: string[] = []
  raw.runProgram = async (program) => {
    const kind = program.isLarge === true ? 'large' : 'ordinary'
    if (program.body.length > 10_000) sent.push(kind)
    return results.shift() ?? run(program)
  }
  return { ...port, sent }
}

it.each([
  ['SADD', 10_010, 'large'],
  ['ZADD', 10_010, 'large'],
  ['HSET', 10_000, 'ordinary'],
])('%s of %i members is sent once, as %s', async (name, count, kind) => {
  const { ask, sent } = await openRecording()
  expect(await ask(adding(name, name, count))).toEqual([`:${count}`])
  expect(sent).toEqual([kind])
})

it('the command keeps its place among the commands and transactions of a pipeline', async () => {
  const { ask, sent } = await openRecording()
  const before = ['MULTI', 'SADD p 0', 'EXEC', 'SADD p 1']
  const replies = await ask(...before, adding('SADD', 'p', 10_010), 'SREM p 2', 'SCARD p')
  expect(replies.slice(-4)).toEqual([':1', ':10008', ':1', ':10009'])
  expect(sent).toEqual(['large'])
})

const tooLarge = (text: string) => ({ status: 'tooLarge', reply: Buffer.from(text) })
const failed = (error: ErrorReply) => ({
  status: 'replied',
  reply: encodeProgramReply({ type: 'failed', error }),
})
const both = ['large', 'ordinary']

it.each([
  ['the worker lacks memory', [tooLarge('ERR memory')], ':10010', both],
  ['the shard is small', [failed(limitError('collection_bytes', 'OOM'))], ':10010', both],
  ['neither size fits', [tooLarge('ERR large'), tooLarge('ERR ordinary')], '-ERR large', both],
  ['the reply is lost after the commit', [failed(new ErrorReply('ERR lost'))], '-ERR lost', ['large']],
])('only a refusal of the large program leads to an ordinary one: %s', async (key, results, reply, kinds) => {
  const { ask, sent } = await openRecording(...results)
  expect(await ask(adding('SADD', key, 10_010))).toEqual([reply])
  expect(sent).toEqual(kinds)
})
