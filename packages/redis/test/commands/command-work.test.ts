// SLOWLOG, INFO and the ranking of clients count a command's own work. Every call here also waits for a second.
import { setImmediate as nextTurn } from 'node:timers/promises'
import { programLimitError } from '@quorate/redis-commands'
import { decodeProgram, type Program, QuorateError } from '@quorate/protocol'
import { expect, it, onTestFinished, vi } from 'vitest'
import { replied, scriptedPort, tooLarge } from '../support/scripted-port.ts'

/**
 * The last argument of a command is its work in ms. The key `{a}large` needs a large program, and so does `{a}unsent`, which the client
 * itself refuses. `{a}late` gets no answer.
 */
function open() {
  let nowMs = 0
  const spy = vi.spyOn(performance, 'now').mockImplementation(() => nowMs)
  onTestFinished(() => spy.mockRestore())
  const wait = async () => void (await nextTurn(), (nowMs += 1_000))
  const runProgram = async ({ key, body, isLarge }: Program) => {
    await wait()
    if (String(key) === '{a}late') throw new QuorateError('TIMEOUT', 'not-done', 'the deadline passed')
    if (String(key) === '{a}unsent' && !isLarge) return tooLarge(programLimitError('keys'))
    const { commands } = decodeProgram(body)
    const workUs = [commands.reduce((sum, { argv }) => sum + 1_000 * Number(String(argv.at(-1))), 0)]
    const isRefused = String(key) === '{a}large' && !isLarge
    return {
      ...(isRefused ? tooLarge(programLimitError('keys')) : replied(...commands.map(() => 1))),
      workUs,
    }
  }
  async function* scanKeys() {
    await wait()
    for (const us of [70_000, 50_000])
      yield { keys: [], examined: 1, next: null, listedUpTo: null, workUs: [us] }
  }
  const { connect, deps } = scriptedPort({ runProgram, scanKeys })
  const charged = { us: 0 }
  deps.openMeter = () => ({
    charge: (us: number) => (charged.us += us),
    recordCall: () => undefined,
    close: () => undefined,
  })
  const slow = (): string[] =>
    deps
      .serverInfoFor('root')
      .slowLog.entries()
      .map(({ argv, durationMs }) => `${String(argv[0])} ${durationMs}`)
  return { connect, slow, charged, stats: deps.commandStats }
}

it('of the commands in a bundle, only the one that has worked is slow, and each counts its own time', async () => {
  const { connect, slow, stats } = open()
  await Promise.all(
    ['hdel {a}1 1', 'srem {a}2 300', 'hdel {a}3 2'].map((one) => connect().send(`${one}\r\n`)),
  )
  expect(slow()).toEqual(['srem 300'])
  expect(stats.used).toMatchObject([
    { name: 'hdel', workUs: 3_000 },
    { name: 'srem', workUs: 300_000 },
  ])
  const [counter] = stats.used
  stats.reset()
  expect(counter.workUs).toBe(0)
})

it.each([
  ['the last command of a shared program', 'hdel a 0\r\nsrem a 400', 'srem 397.5'],
  ['a transaction as its EXEC', 'multi\r\nhdel a 60\r\nsrem a 60\r\nexec', 'exec 120'],
  ['a discarded run together with the next', 'srem {a}large 60', 'srem 120'],
  ['no waiting for a program that the client has refused', 'srem {a}unsent 110', 'srem 110'],
  ['all pages of a scan', 'keys *', 'keys 120'],
])('SLOWLOG shows %s', async (_, commands, entry) => {
  const { connect, slow } = open()
  const { send } = connect()
  await send('ping\r\n')
  await send(`${commands}\r\n`)
  expect(slow()).toEqual([entry])
})

it('a command that times out is not slow, but counts for its client like the last one', async () => {
  const { connect, slow, charged } = open()
  const { send } = connect()
  await send('srem a 80\r\n')
  expect(await send('srem {a}late 80\r\n')).toContain('TIMEOUT')
  expect([slow(), Math.round(charged.us / 1_000)]).toEqual([[], 160])
})
