import { QuorateError } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { openTerminal, type Terminal } from '../support/fake-cache.ts'

const USERS = ["user:it's", 'user:2', 'user:3']

function withUsers(...given: Parameters<typeof openTerminal>): Terminal {
  const terminal = openTerminal(...given)
  for (const key of [...USERS, 'other']) terminal.cache.entries.set(key, { value: 1, version: 1 })
  return terminal
}
const keysOf = ({ cache }: Terminal): string[] => [...cache.entries.keys()]

test('del --prefix deletes all keys with the prefix, and no other key', async () => {
  const terminal = withUsers()
  expect(await terminal.type('del', '--prefix', 'user:')).toEqual({ code: 0, out: 'deleted 3\n', err: '' })
  expect(keysOf(terminal)).toEqual(['other'])
  const again = await terminal.type('del', '--prefix', 'user:', '-o', 'json')
  expect(again).toEqual({ code: 3, out: '{"deleted":false,"count":0}\n', err: '' })
})

test('del --prefix keeps held locks, and explains how to force a release', async () => {
  const terminal = withUsers()
  const value = { quorateLock: '0'.repeat(32), ttl: 15_000, holder: 'web-1' }
  terminal.cache.entries.set('user:import', { value, version: 1 })
  expect(await terminal.type('del', '--prefix', 'user:')).toEqual({
    code: 0,
    out: 'deleted 3\n',
    err: "kept 1 held lock; to force a lock's release, delete it by name: quorate del NAME\n",
  })
  expect(keysOf(terminal)).toEqual(['other', 'user:import'])
})

test('del --prefix deletes the record of lock --once, but not a held lock with such a name', async () => {
  const terminal = withUsers()
  const lock = { quorateLock: '0'.repeat(32), ttl: 15_000, holder: 'web-1' }
  terminal.cache.entries.set('user:held:once', { value: lock, version: 1 })
  terminal.cache.entries.set('user:job:once', { value: { startedAt: 1, keptMs: 1 }, version: 2 })
  expect((await terminal.type('del', '--prefix', 'user:')).out).toBe('deleted 4\n')
  expect(keysOf(terminal)).toEqual(['other', 'user:held:once'])
})

test('del takes several keys, and reports the keys that existed', async () => {
  const terminal = withUsers()
  const { code, out } = await terminal.type('del', "user:it's", 'none', 'user:2', '-o', 'name')
  expect([code, out]).toEqual([0, "user:it's\nuser:2\n"])
  expect(keysOf(terminal)).toEqual(['user:3', 'other'])
})

test('del with an empty --prefix needs --yes when there is no terminal', async () => {
  const terminal = withUsers()
  expect(await terminal.type('del', '--prefix', '')).toMatchObject({ code: 2, out: '' })
  expect(keysOf(terminal)).toHaveLength(4)
  expect((await terminal.type('del', '--prefix', '', '--yes')).out).toBe('deleted 4\n')
})

test('del --prefix asks for confirmation on a terminal', async () => {
  const terminal = withUsers({ inIsTerminal: true, errIsTerminal: true })
  terminal.answer = 'n'
  expect((await terminal.type('del', '--prefix', 'user:')).code).toBe(1)
  expect(terminal.printed()).toContain('every key that begins with user:')
  expect(keysOf(terminal)).toHaveLength(4)
  terminal.answer = 'yes'
  expect((await terminal.type('del', '--prefix', 'user:')).code).toBe(0)
  expect(keysOf(terminal)).toEqual(['other'])
})

test('del --prefix reports the error and exits 1 if one key cannot be deleted', async () => {
  const terminal = withUsers()
  terminal.cache.failures.set('user:2', new QuorateError('NO_LEADER', 'not-done', 'no leader'))
  const { code, err } = await terminal.type('del', '--prefix', 'user:')
  expect(code).toBe(1)
  expect(err).toContain('2 keys were deleted before this failed:\nerror: NO_LEADER (unknown)')
  expect(keysOf(terminal)).toEqual(['user:2', 'other'])
  expect((await terminal.type('del', '--prefix', 'user:')).err).toMatch(/^error: NO_LEADER \(not-done\)/)
})

test('del exits 2 if it gets no key, or both keys and a prefix', async () => {
  const terminal = withUsers()
  expect((await terminal.type('del')).code).toBe(2)
  expect((await terminal.type('del', 'other', '--prefix', 'user:')).code).toBe(2)
  expect(keysOf(terminal)).toHaveLength(4)
})

test.each(['nothing happened', 'nothing was changed'])(
  'a partly done command does not hint that %s',
  async (claim) => {
    const terminal = withUsers()
    const hint = `${claim}: try again`
    terminal.cache.failures.set('user:2', new QuorateError('TIMEOUT', 'not-done', 'too late', { hint }))
    expect((await terminal.type('del', '--prefix', 'user:')).err).toContain(
      'hint: the command is partly done: try again',
    )
    expect((await terminal.type('del', '--prefix', 'user:')).err).toContain(`hint: ${hint}`)
  },
)
