// Up to 0.12.0, the numbers 16 to 31 were other names of the plain port's databases. A program that still uses them gets the step, and
// reaches no keys (docs/internals/redis-port.md, "Two ports").
import { describe, expect, it } from 'vitest'
import { startNodes } from '../support/node-ports.ts'

const { open } = await startNodes(['n1'])

const STEP = 'subtract 16, and use database 4 of the --redis port'
const outOfRange = `-ERR DB index is out of range: the databases are 0 to 15; ${STEP}`
const noDatabase = `-ERR this connection has no database, because its SELECT 20 failed: ${STEP}; nothing was done`

describe.each(['plain', 'cluster'] as const)('at the %s port', (port) => {
  async function openWithKeys() {
    const connection = await open({ port })
    await connection.ask('FLUSHALL', 'SELECT 4', 'SET k four', 'SELECT 0', 'SET k zero')
    return connection
  }
  const expectUnchanged = async (): Promise<void> =>
    expect(await (await open({ port })).ask('GET k', 'SELECT 4', 'GET k')).toEqual(['zero', '+OK', 'four'])

  it('no command behind a SELECT 20 reaches a database', async () => {
    const { ask } = await openWithKeys()
    const commands = [
      'GET k',
      'SET k other',
      'BLPOP list 0',
      'WATCH k',
      'SCAN 0',
      'DBSIZE',
      'FLUSHDB',
      `EVAL "return redis.call('del', 'k')" 0`,
    ]
    expect(await ask('SELECT 20', ...commands, 'PING')).toEqual([
      outOfRange,
      ...commands.map(() => noDatabase),
      '+PONG',
    ])
    expect(await ask('MULTI', 'DEL k', 'EXEC')).toEqual([
      '+OK',
      noDatabase,
      expect.stringMatching(/^-EXECABORT/),
    ])
    expect(await ask('SELECT 99', 'DEL k')).toEqual(['-ERR DB index is out of range', noDatabase])
    await expectUnchanged()
  })

  it('a SELECT 20 aborts its MULTI, and the commands behind that reach no database either', async () => {
    const { ask } = await openWithKeys()
    expect(await ask('MULTI', 'DEL k', 'SELECT 20', 'EXEC', 'DEL k')).toEqual([
      '+OK',
      '+QUEUED',
      outOfRange,
      expect.stringMatching(/^-EXECABORT/),
      noDatabase,
    ])
    await expectUnchanged()
  })

  it.each([
    ['SELECT 4', 'four'],
    ['RESET', 'zero'],
  ])('%s gives the connection a database again', async (command, value) => {
    const { ask } = await openWithKeys()
    expect((await ask('SELECT 31', command, 'GET k')).at(-1)).toBe(value)
  })

  it('after any other invalid SELECT, the connection keeps its database, as in Redis', async () => {
    const { ask } = await openWithKeys()
    for (const number of [32, 9_999, -1])
      expect(await ask(`SELECT ${number}`, 'GET k')).toEqual(['-ERR DB index is out of range', 'zero'])
  })

  it('COPY and scripts refuse the number too, and CONFIG GET counts 16 databases', async () => {
    const { ask } = await openWithKeys()
    expect(await ask('COPY k k DB 20 REPLACE')).toEqual([outOfRange])
    expect((await ask('MULTI', 'COPY k other REPLACE db 20', 'DEL k', 'EXEC')).slice(1)).toEqual([
      outOfRange,
      '+QUEUED',
      expect.stringMatching(/^-EXECABORT/),
    ])
    const script = `EVAL "redis.call('select', 20) return redis.call('del', 'k')" 0`
    expect(await ask(script)).toEqual([expect.stringContaining(STEP)])
    expect(await ask('CONFIG GET databases')).toEqual(['*2', 'databases', '16'])
    await expectUnchanged()
  })

  it.each(["redis.pcall('select', 20)", "pcall(redis.call, 'SELECT', 20)"])(
    '%s ends its script, and undoes its writes',
    async (select) => {
      const { ask } = await openWithKeys()
      const script = `redis.call('set', KEYS[1], 'early') ${select} return redis.call('del', KEYS[1])`
      expect(await ask(`EVAL "${script}" 1 k`)).toEqual([outOfRange])
      await expectUnchanged()
    },
  )

  it('a script can still catch the SELECT of a number that never named a database', async () => {
    const { ask } = await openWithKeys()
    expect(await ask(`EVAL "redis.pcall('select', 99) return redis.call('get', KEYS[1])" 1 k`)).toEqual([
      'zero',
    ])
  })
})
