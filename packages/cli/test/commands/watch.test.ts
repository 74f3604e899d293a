import { QuorateError, type Watch, type WatchEvent } from '@quorate/client'
import { expect, test, vi } from 'vitest'
import { openTerminal, type Terminal } from '../support/fake-cache.ts'

const key = new TextEncoder().encode('user:1')
const events: WatchEvent<unknown, Uint8Array>[] = [
  { type: 'set', key, value: 'two\nlines\u001b[2J', version: 4, ttl: 900, cursor: 'a' },
  { type: 'current' },
  { type: 'gone', key, version: 5, why: 'expired', cursor: 'b' },
  { type: 'gap' },
]

function terminalWith(ready: Promise<void> = Promise.resolve()): Terminal {
  const terminal = openTerminal()
  const emitEvents = async function* (): AsyncGenerator<WatchEvent<unknown, Uint8Array>> {
    yield* events
  }
  const watch = Object.assign(emitEvents(), { ready }) as unknown as Watch<unknown, Uint8Array>
  vi.spyOn(terminal.cache, 'watch').mockReturnValue(watch)
  return terminal
}

test('watch prints one line for each event, and escapes control characters', async () => {
  const { code, out } = await terminalWith().type('watch', 'user:')
  expect(code).toBe(0)
  expect(out.split('\n')).toEqual([
    expect.stringMatching(/^set user:1 4 two[ -~]+$/),
    'current',
    'expired user:1 5',
    'gap',
    '',
  ])
})

test('watch prints JSON lines with cursors, and stops at its limit', async () => {
  const terminal = terminalWith()
  const { out } = await terminal.type(
    'watch',
    '--key',
    'user:1',
    '--cursor',
    'c',
    '--limit',
    '2',
    '-o',
    'json',
  )
  const lines = out.trimEnd().split('\n')
  expect(lines.map((line): unknown => JSON.parse(line))).toEqual([
    { ...events[0], key: 'user:1' },
    events[1],
    { ...events[2], key: 'user:1' },
  ])
  expect(terminal.cache.watch).toHaveBeenCalledWith({ key }, expect.objectContaining({ cursor: 'c' }))
})

test('watch reports a gap even if it prints only names', async () => {
  expect(await terminalWith().type('watch', '-o', 'name')).toMatchObject({
    out: 'user:1\nuser:1\n',
    err: 'gap: changes may be missing\n',
  })
})

test('watch fails if it is refused, or does not begin in time', async () => {
  const refusal = Promise.reject(new QuorateError('NOT_ALLOWED', 'not-done', 'no right'))
  refusal.catch(() => undefined)
  expect((await terminalWith(refusal).type('watch')).err).toContain('NOT_ALLOWED')
  expect((await terminalWith(new Promise(() => {})).type('watch', '--timeout', '1ms')).err).toContain(
    'TIMEOUT',
  )
})
