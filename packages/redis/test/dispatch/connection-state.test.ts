// No command runs with another meaning because an earlier command of its pipeline was refused (docs/internals/redis-errors.md).
import { QuorateError } from '@quorate/client'
import { beforeEach, describe, expect, it } from 'vitest'
import { ClientPool } from '../../src/state/client-pool.ts'
import { type NodePort, startNodes } from '../support/node-ports.ts'
import { testRuntime } from '../support/test-runtime.ts'

const { open } = await startNodes(['n1'])
let other: NodePort
beforeEach(async () => void (other = await open()))

const FAILED = expect.stringMatching(/^-ERR CANNOT_CONNECT: .*nothing was done$/)
const NOAUTH = expect.stringMatching(/^-NOAUTH /)
const away = new QuorateError('CANNOT_CONNECT', 'not-done', 'the cluster is forming')

/** Opens a connection whose attempts to reach the cluster fail if `fails` says so. The attempts are numbered from 1. */
async function openFailing(fails: (attempt: number) => boolean, allowsAnonymous = () => true) {
  await other.ask('FLUSHALL')
  let attempts = 0
  const acquire = async (token: string | null) => {
    attempts += 1
    if (token === 'wrong') throw new QuorateError('NOT_ALLOWED', 'not-done', 'no such token')
    if (fails(attempts)) throw away
    return other.cache
  }
  const clientPool = Object.assign(new ClientPool(testRuntime.timers, acquire), { acquire })
  return open({ clientPool, allowsAnonymous })
}

describe('while the cluster forms', () => {
  it('MULTI succeeds, and its commands run together', async () => {
    const { ask } = await openFailing((attempt) => attempt === 1)
    expect((await ask('MULTI', 'INCR n', 'INCR n', 'EXEC')).join(' ')).toBe('+OK +QUEUED +QUEUED *2 :1 :2')
  })

  it('a transaction waits only for MULTI and EXEC, and ends with its failed EXEC', async () => {
    const { ask } = await openFailing((attempt) => attempt <= 2)
    const replies = await ask('MULTI', 'INCR n', 'INCR n', 'EXEC', 'GET n')
    expect(replies).toEqual(['+OK', '+QUEUED', '+QUEUED', FAILED, '$-1'])
  })

  it('SELECT succeeds, and the write behind it reaches its database', async () => {
    const { ask } = await openFailing((attempt) => attempt === 1)
    expect(await ask('SELECT 3', 'SET k v')).toEqual(['+OK', '+OK'])
    expect(await other.ask('GET k', 'SELECT 3', 'GET k')).toEqual(['$-1', '+OK', 'v'])
  })

  it.each([
    [['MULTI', 'INCR n', 'DISCARD'], '+OK +QUEUED +OK :1'],
    [['MULTI', 'INCR n', 'RESET'], '+OK +QUEUED +RESET :1'],
    [['UNWATCH', 'CLIENT REPLY SKIP', 'SELECT 0'], '+OK :1'],
  ])('%s succeed', async (commands, expected) => {
    const { ask } = await openFailing((attempt) => attempt === 1)
    expect((await ask(...commands, 'INCR n')).join(' ')).toBe(expected)
  })

  it.each(['AUTH token', 'HELLO 3', 'HELLO 2 AUTH default token', 'CLIENT TRACKING ON'])(
    'nothing runs behind a failed %s',
    async (command) => {
      const { ask, socket } = await openFailing((attempt) => attempt === 1)
      expect([await ask(command, 'SET k v'), socket.writableEnded]).toEqual([[FAILED], true])
      expect(await other.ask('GET k')).toEqual(['$-1'])
    },
  )

  it('a command on keys fails alone', async () => {
    const { ask } = await openFailing((attempt) => attempt === 1)
    expect(await ask('INCR n', 'INCR n')).toEqual([FAILED, ':1'])
  })
})

describe('if a connection must reach the cluster again after a wrong password, and fails', () => {
  it.each(['MULTI', 'SELECT 3'])('nothing runs behind %s', async (command) => {
    const { ask, socket } = await openFailing((attempt) => attempt === 3)
    await ask('PING', 'AUTH wrong')
    expect([await ask(command, 'SET k v'), socket.writableEnded]).toEqual([[FAILED], true])
  })

  it('a command that could not be queued aborts its transaction', async () => {
    const { ask } = await openFailing((attempt) => attempt === 3)
    await ask('MULTI', 'AUTH wrong')
    const replies = await ask('SET a 1', 'SET b 1', 'EXEC')
    expect(replies).toEqual([FAILED, '+QUEUED', expect.stringMatching(/^-EXECABORT /)])
  })
})

describe('a failure leaves the transaction behind it alone', () => {
  it.each([
    ['a transaction', ['MULTI', 'INCR a', 'EXEC']],
    ['a command', ['HSET a f 1']],
  ])('if it is that of %s', async (_, failing) => {
    const { ask, cache } = await open()
    await ask('FLUSHALL')
    const runProgram = cache.runProgram.bind(cache)
    cache.runProgram = () => Promise.reject(away)
    expect(await ask(...failing, 'MULTI', 'INCR n')).toContainEqual(FAILED)
    cache.runProgram = runProgram
    expect((await ask('INCR n', 'EXEC')).join(' ')).toBe('+QUEUED *2 :1 :2')
  })
})

describe('after NOAUTH has refused', () => {
  it.each(['MULTI', 'SELECT 3'])(
    '%s, nothing runs without a token when tokens are turned off',
    async (command) => {
      let isOpen = false
      const { ask, socket } = await openFailing(
        () => false,
        () => isOpen,
      )
      expect(await ask(command)).toEqual([NOAUTH])
      isOpen = true
      expect([await ask('SET k v'), socket.writableEnded, await other.ask('GET k')]).toEqual([
        [],
        true,
        ['$-1'],
      ])
    },
  )

  it('SELECT, the client can still authenticate', async () => {
    const { ask } = await openFailing(
      () => false,
      () => false,
    )
    expect(await ask('SELECT 3', 'AUTH token', 'SELECT 3', 'INCR n')).toEqual([NOAUTH, '+OK', '+OK', ':1'])
  })
})

describe('after a failed WATCH', () => {
  const transaction = ['MULTI', 'INCR n', 'EXEC']

  it.each([
    ['for lack of a leader', 'WATCH n', 1],
    ['of a key that is too long', `WATCH n {n}${'k'.repeat(16_382)}`, 0],
  ])('%s, the next transaction does not run, and the one after it does', async (_, watch, failing) => {
    const { ask } = await openFailing((attempt) => attempt === failing)
    const [error, ...replies] = await ask(watch, ...transaction, ...transaction)
    expect(error).toMatch(/^-ERR /)
    expect(replies.join(' ')).toMatch(/^\+OK \+QUEUED -EXECABORT .* \+OK \+QUEUED \*1 :1$/)
  })

  it('a client that repeats its WATCH gets a null, after which it tries again', async () => {
    const { ask } = await openFailing((attempt) => attempt === 1)
    expect((await ask('WATCH n', 'WATCH n', ...transaction)).at(-1)).toBe('*-1')
  })

  it('without keys, the next transaction runs, as in Redis', async () => {
    const { ask } = await openFailing(() => false)
    expect((await ask('WATCH', ...transaction)).at(-1)).toBe(':1')
  })

  it.each(['UNWATCH', 'RESET'])('%s lets the next transaction run', async (command) => {
    const { ask } = await openFailing((attempt) => attempt === 1)
    expect((await ask('WATCH n', command, ...transaction)).at(-1)).toBe(':1')
  })
})
