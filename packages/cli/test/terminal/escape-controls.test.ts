// Stored text may contain what a terminal obeys. A terminal shows it escaped; a pipe gets what was stored.
import { QuorateError } from '@quorate/protocol'
import { beforeEach, expect, test } from 'vitest'
import { parse } from 'yaml'
import { openTerminal, type Terminal } from '../support/fake-cache.ts'

/** Clears the screen in both ways, rings, goes back in the line, and turns the direction of text. */
const hostile = 'a\u001b[2J\u009b2J\u0007\rb\u202Ec\u2066d\u007F'
const shown = String.raw`a\u001b[2J\u009b2J\u0007\rb\u202ec\u2066d\u007f`
/** Matches what a terminal would obey, except for the ends of lines. */
const obeyed = /(?!\n)[\p{Cc}\u202A-\u202E\u2066-\u2069]/u

let screen: Terminal
let pipe: Terminal
beforeEach(() => {
  screen = openTerminal({ outIsTerminal: true, errIsTerminal: true, columns: 200 })
  pipe = openTerminal()
  for (const { cache } of [screen, pipe]) cache.entries.set(hostile, { value: hostile, version: 1 })
})

test('on a terminal, get escapes control characters, but keeps newlines, tabs and letters', async () => {
  expect((await screen.type('get', hostile, '--color', 'never')).out).toBe(`${shown}\n`)
  screen.cache.entries.set('text', { value: 'two\n\tlines, שלום, 👩‍💻', version: 1 })
  expect((await screen.type('get', 'text')).out).toBe('two\n\tlines, שלום, 👩‍💻\n')
})

test('get and scan write values and keys to a pipe unescaped', async () => {
  expect((await pipe.type('get', hostile)).out).toBe(`${hostile}\n`)
  expect((await pipe.type('scan', '-o', 'name')).out).toBe(`${hostile}\n`)
})

test('on a terminal, tables, names, JSON, YAML and error messages escape control characters', async () => {
  const typed = async (...args: string[]) => {
    const { out, err } = await screen.type(...args, '--color', 'never')
    expect(`${out}${err}`, args.join(' ')).not.toMatch(obeyed)
    return out
  }
  expect(await typed('scan')).toContain(`\n${shown}  1        none  ${shown}\n`)
  expect(await typed('scan', '-o', 'name')).toBe(`${shown}\n`)
  expect(JSON.parse(await typed('scan', '-o', 'json'))).toEqual([
    { key: hostile, value: hostile, version: 1 },
  ])
  expect(parse(await typed('get', hostile, '-o', 'yaml'))).toEqual({
    key: hostile,
    value: hostile,
    version: 1,
  })
  await typed('locate', hostile)
  screen.cache.entries.set('object', { value: { [hostile]: [hostile] }, version: 2 })
  expect(JSON.parse(await typed('get', 'object'))).toEqual({ [hostile]: [hostile] })
  await typed(hostile)
  await typed('get', 'k', '--endpoints', hostile)
  screen.cache.failure = new QuorateError('NOT_A_NUMBER', 'not-done', hostile, { hint: hostile })
  expect(await typed('incr', 'k')).toBe('')
  await typed('incr', 'k', '-o', 'json')
})
