// The words in a script's error or in a value choose no route.
import { crossSlot, limitError } from '@quorate/redis-commands'
import type { Program } from '@quorate/protocol'
import { describe, expect, it, vi } from 'vitest'
import { replied, scriptedPort, tooLarge } from '../support/scripted-port.ts'
import { startTrackingNodes } from '../support/tracking-ports.ts'
import { startNodes } from '../support/node-ports.ts'

const failing = (text: string): string => `"return redis.error_reply('${text.replaceAll("'", "\\\\'")}')"`

describe('at one node', async () => {
  const { open } = await startNodes(['n1'])

  it('a read-only script that returns NOPERM beside an idle PFADD causes no writing program', async () => {
    const { cache, ask } = await open({ port: 'plain' })
    const lines = ['PFADD seen a', `EVAL_RO ${failing('NOPERM mine')} 1 seen`]
    // The two commands share a program only once the leader has the script's text.
    await ask(...lines)
    const runProgram = vi.spyOn(cache, 'runProgram')
    expect(await ask(...lines)).toEqual([':0', '-NOPERM mine'])
    expect(runProgram.mock.calls.filter(([{ isReadOnly }]) => !isReadOnly)).toEqual([])
    expect(await ask('PFADD seen b', 'PFCOUNT seen')).toEqual([':1', ':2'])
  })

  it('a long reply beside an idle PFADD causes no writing program', async () => {
    const { cache, ask } = await open({ database: 17 })
    await ask('PFADD seen a', 'SETRANGE long 300000 x')
    const runProgram = vi.spyOn(cache, 'runProgram')
    expect(await ask('PFADD seen a', 'MGET long none')).toHaveLength(4)
    expect(runProgram.mock.calls.map(([{ isReadOnly }]) => isReadOnly)).toEqual([true])
  })

  it("at the plain port, a script's own CROSSSLOT stays, and a real one names the databases", async () => {
    const { ask } = await open({ port: 'plain' })
    const crossing = `"redis.call('get', 'a') redis.call('select', 1) redis.call('get', 'b')"`
    expect(await ask(`EVAL ${failing(crossSlot.text)} 0`)).toEqual([`-${crossSlot.text}`])
    const named = expect.stringMatching(/^-ERR .* only one database$/)
    expect(await ask(`EVAL ${crossing} 0`)).toEqual([named])
    for (const command of ['MULTI', 'SET a 1', `EVAL ${crossing} 0`]) await ask(command)
    expect(await ask('EXEC')).toEqual(['*2', '+OK', named])
  })

  it('only a script that declares keys of two slots fails its whole EXEC', async () => {
    const { ask } = await open()
    const exec = async (keys: string): Promise<string[]> =>
      (await ask('MULTI', `EVAL ${failing(crossSlot.text)} 2 ${keys}`, 'INCR c', 'EXEC')).slice(1)
    const refusal = `-${crossSlot.text}`
    expect(await exec('{c}a {c}b')).toEqual(['+QUEUED', '+QUEUED', '*2', refusal, ':1'])
    expect(await exec('{c}a b')).toEqual([refusal, '+QUEUED', expect.stringMatching(/^-EXECABORT /)])
    expect(await ask('GET c')).toEqual(['1'])
  })

  it.each(['NOPERM no', 'WRONGTYPE no', 'ERR no (limit: read_only_work)'])(
    'an element or an error "%s" is passed on, and its script runs once',
    async (text) => {
      const { ask } = await open()
      const script = `"redis.call('rpush', KEYS[1], ARGV[1]) return redis.error_reply(ARGV[1])"`
      expect(await ask(`EVAL ${script} 1 q "${text}"`)).toEqual([`-${text}`])
      expect(await ask('BLPOP q 1', 'LLEN q')).toEqual(['*2', 'q', text, ':0'])
    },
  )
})

it('a script that returns NOPERM hears of a change during its run', async () => {
  const { cluster, open, track } = await startTrackingNodes(['n1'], 1)
  const [reader, writer] = [await track(), await open()]
  const script = `EVAL_RO "redis.call('get', KEYS[1]) return redis.error_reply('NOPERM mine')" 1 k`
  // The first run gives the leader the script's text.
  await writer.ask(script)
  await reader.ask('GET other')
  const run = reader.cache.runProgram.bind(reader.cache)
  let release: (() => void) | undefined
  const delay = new Promise<void>((resolve) => void (release = resolve))
  vi.spyOn(reader.cache, 'runProgram').mockImplementationOnce(
    async (program) => (await Promise.all([run(program), delay]))[0],
  )
  reader.send([script])
  await cluster.run(50)
  await writer.ask('SET k new')
  await cluster.run(50)
  release?.()
  expect(await reader.ask()).toBe('-NOPERM mine >k')
})

it("only the limit that the leader has appended to a refusal chooses the program's next place", async () => {
  const runProgram = async ({ isLarge }: Program) =>
    isLarge === true ? replied(5) : tooLarge(limitError('keys', 'ERR about "(limit: pattern_work)"'))
  expect(await scriptedPort({ runProgram }).connect().send('append a x\r\n')).toBe(':5\r\n')
})
