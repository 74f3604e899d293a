// A call runs on the leader's main thread up to the budget, and otherwise in the worker, where it cannot delay the heartbeats.
import { limitError, mainThreadBudget } from '@quorate/redis-commands'
import { encodeProgramReply, type ErrorReply, programLimits, type RawClient } from '@quorate/protocol'
import { expect, it, vi } from 'vitest'
import { startNodes } from '../support/node-ports.ts'

const { open } = await startNodes(['n1'])

/** Records how each program is sent. With `ofWorker`, large programs get that result instead of running. */
async function openRecording(ofWorker?) {
  const port = await open()
  await port.ask('SADD s one')
  const raw = port.cache as unknown as RawClient
  const run = raw.runProgram.bind(raw)
  const sent: string[] = []
  raw.runProgram = async (program) => {
    // An ordinary program carries a script only when it is repeated for a leader that lacks the text.
    if (program.isLarge === true || !Buffer.from(program.body).includes('redis.call'))
      sent.push(`${program.isLarge === true ? 'large ' : ''}${program.isReadOnly ? 'read' : 'write'}`)
    return (program.isLarge === true && ofWorker) || run(program)
  }
  return { ...port, sent }
}

/** Returns a call of a script whose one command takes about this share of the budget. */
const draw = (share: number): string =>
  `#redis.call('srandmember','s',-${Math.round(share * mainThreadBudget.work)})`
const drawn = (share: number): string => `:${Math.round(share * mainThreadBudget.work)}`
const setKeys = (count: number): string =>
  `EVAL "for i=1,${count} do redis.call('set','{s}'..i,1) end return 1" 1 s`

it.each([
  ['a read within the budget', `EVAL_RO "return ${draw(0.3)}+${draw(0.1)}" 1 s`, drawn(0.4), ['read']],
  ['a read beyond it', `EVAL_RO "return ${draw(0.05)}+${draw(1)}" 1 s`, drawn(1.05), ['read', 'large read']],
  [
    'a write that pauses between its commands',
    `EVAL "return ${draw(0.5)}+${draw(0.6)}" 1 s`,
    drawn(1.1),
    ['write'],
  ],
  [
    'a write with a command beyond the budget',
    `EVAL "return ${draw(1.1)}" 1 s`,
    drawn(1.1),
    ['write', 'large write'],
  ],
  ['a write of as many keys as fit', setKeys(programLimits.keys), ':1', ['write']],
  ['a write of one more key', setKeys(programLimits.keys + 1), ':1', ['write', 'large write']],
])('%s takes its route', async (_, command, reply, kinds) => {
  const { ask, sent } = await openRecording()
  expect([await ask(command), sent]).toEqual([[reply], kinds])
})

it('a MULTI that reads for more than a slice runs once, and not as a write', async () => {
  const { ask, sent, cache } = await openRecording()
  const readsAtPort = vi.spyOn(cache, 'getEntry')
  const replies = await ask('MULTI', `EVAL_RO "return ${draw(0.3)}" 1 s`, 'TTL s', 'EXEC')
  expect([replies.slice(-2), sent]).toEqual([[drawn(0.3), ':-1'], ['read']])
  expect(readsAtPort).not.toHaveBeenCalled()
})

it('reads of small collections that exceed the budget together run at the port, and not in the worker', async () => {
  const { ask, sent, cache } = await openRecording()
  const readsAtPort = vi.spyOn(cache, 'getEntry')
  const replies = await ask(`EVAL_RO "return ${draw(0.3)}+${draw(0.8)}" 1 s`)
  expect([replies, sent]).toEqual([[drawn(1.1)], ['read']])
  expect(readsAtPort).toHaveBeenCalled()
})

it('a write of many members keeps its place among the commands and transactions of a pipeline', async () => {
  const { ask, sent } = await openRecording()
  const replies = await ask(
    'MULTI',
    'SADD p 0',
    'EXEC',
    'SADD p 1',
    `SADD p 0 1${' 2'.repeat(21_000)}`,
    'SREM p 2',
    'SCARD p',
  )
  expect(replies.slice(-4)).toEqual([':1', ':1', ':1', ':2'])
  expect(sent).toEqual(['write', 'large write', 'write', 'read'])
})

const noMemory = limitError('script_memory', 'ERR memory')
const tooLarge = { status: 'tooLarge', reply: Buffer.from(noMemory.text) }
const failed = (error: ErrorReply) => ({
  status: 'replied',
  reply: encodeProgramReply({ type: 'failed', error }),
})

it.each([
  ['the worker lacks memory', tooLarge, 1.1, drawn(1.1), 3],
  ['the shard is small', failed(limitError('collection_bytes', 'OOM')), 1.1, drawn(1.1), 3],
  ['neither thread can run it', tooLarge, 50, `-${noMemory.text}`, 3],
  [
    'the program has failed after its commit',
    failed(limitError('fetches', 'ERR lost')),
    1.1,
    '-ERR lost (limit: fetches)',
    2,
  ],
])('only a refusal of the worker lifts the budget: %s', async (_, result, share, reply, attempts) => {
  const { ask, sent } = await openRecording(result)
  expect(await ask(`EVAL "return ${draw(share)}" 1 s`)).toEqual([reply])
  expect(sent).toEqual(['write', 'large write', 'write'].slice(0, attempts))
})
