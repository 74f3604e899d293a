import { expect, test, vi } from 'vitest'
import { openTerminal } from './support/fake-cache.ts'

const loaded = vi.hoisted(() => vi.fn<() => void>())
vi.mock('@quorate/commands', () => {
  loaded()
  return { isPinnedDatabase: () => true, prefixOf: () => Buffer.alloc(0), storedDatabase: () => 31 }
})

test('the Redis commands and their Lua engine are loaded only for --db', async () => {
  const terminal = openTerminal()
  expect((await terminal.type('get', 'x')).code).toBe(3)
  expect(loaded).not.toHaveBeenCalled()
  expect((await terminal.type('get', 'x', '--db', '31')).code).toBe(3)
  expect(loaded).toHaveBeenCalledOnce()
})
