import { QuorateError } from '@quorate/protocol'
import { beforeEach, expect, test } from 'vitest'
import { openTerminal, type Terminal } from '../support/fake-cache.ts'

let terminal: Terminal
beforeEach(() => {
  terminal = openTerminal()
  terminal.cache.entries.set('user:1', { value: { name: 'Ada' }, version: 4 })
  terminal.cache.entries.set('user:2', { value: 'Bob', version: 17, expiresAt: 9_000 })
  terminal.cache.entries.set('other', { value: 5, version: 5 })
})

const out = async (...args: string[]): Promise<string> => {
  const { code, out: text, err } = await terminal.type('scan', ...args)
  expect({ code, err }).toEqual({ code: 0, err: '' })
  return text
}

test('scan lists the entries with the prefix in every output format', async () => {
  expect(await out('user:')).toBe(
    'KEY     VERSION  VALUE\nuser:1  4        {"name":"Ada"}\nuser:2  17       Bob\n',
  )
  expect(await out('user:', '-o', 'name')).toBe('user:1\nuser:2\n')
  const lines = [
    '{"key":"user:1","value":{"name":"Ada"},"version":4}',
    '{"key":"user:2","value":"Bob","version":17,"expiresAt":9000}',
  ]
  expect(await out('user:', '-o', 'jsonl')).toBe(`${lines.join('\n')}\n`)
  expect(await out('user:', '-o', 'json')).toBe(`[${lines.join(',')}]\n`)
  expect(await out('o', '-o', 'yaml')).toBe('- key: other\n  value: 5\n  version: 5\n')
  expect((await out('-o', 'name')).split('\n')).toHaveLength(4)
})

test('scan without matches prints an empty list and succeeds', async () => {
  expect(await out('x')).toBe('KEY  VERSION  VALUE\n')
  expect(await out('x', '-o', 'json')).toBe('[]\n')
  expect(await out('x', '-o', 'yaml')).toBe('[]\n')
  expect(await out('x', '-o', 'jsonl')).toBe('')
})

test('scan stops at --limit or when its reader exits, and prints a long result as one document', async () => {
  for (let at = 0; at < 2_500; at += 1) terminal.cache.entries.set(`many:${at}`, { value: at, version: 1 })
  expect(await out('many:', '--limit', '3', '-o', 'name')).toBe('many:0\nmany:1\nmany:2\n')
  expect(JSON.parse(await out('many:', '-o', 'json'))).toHaveLength(2_500)
  expect((await out('many:')).match(/KEY/g)).toHaveLength(1)
  // The reader has gone, as in `quorate scan | head`.
  terminal.isRead = false
  expect((await out('many:', '-o', 'name')).split('\n')).toHaveLength(1_001)
})

test('scan of a glob pattern hints that scan takes a prefix, unless keys match the pattern literally', async () => {
  const hint = 'hint: scan takes a literal prefix, not a pattern: quorate scan'
  expect(await terminal.type('scan', 'user:*')).toEqual({
    code: 0,
    out: 'KEY  VERSION  VALUE\n',
    err: `${hint} user:\n`,
  })
  expect(await terminal.type('scan', '*', '-o', 'json')).toEqual({ code: 0, out: '[]\n', err: `${hint}\n` })
  terminal.cache.entries.set('user:*:1', { value: 1, version: 1 })
  expect(await out('user:*', '-o', 'name')).toBe('user:*:1\n')
})

test('scan truncates long values only on a terminal', async () => {
  terminal.cache.entries.set('long', { value: 'é'.repeat(500), version: 1 })
  expect(await out('long')).toContain('é'.repeat(500))
  const screen = openTerminal({ outIsTerminal: true, columns: 40 })
  screen.cache.entries.set('long', { value: 'é'.repeat(500), version: 1 })
  const lines = (await screen.type('scan', '--color', 'never')).out.trimEnd().split('\n')
  expect(lines.map((line) => line.length)).toEqual([26, 40])
  expect(lines[1]).toMatch(/^long +1 +none +é+…$/)
})

test('scan shows a binary key in hexadecimal, or in base64 in JSON', async () => {
  terminal.cache.entries.set('\u00ff\u0001', { value: 1, version: 1 })
  expect(await out('', '-o', 'name')).toContain('0xff01\n')
  expect(await out('', '-o', 'jsonl')).toContain('{"key":{"base64":"/wE="}')
})

test('scan reports a cluster error, and refuses an invalid --limit', async () => {
  terminal.cache.failure = new QuorateError('NO_LEADER', 'not-done', 'nobody leads')
  expect(await terminal.type('scan')).toMatchObject({
    code: 1,
    err: 'error: NO_LEADER (not-done): nobody leads\n',
  })
  for (const limit of ['0', '-1', 'all']) expect((await terminal.type('scan', '--limit', limit)).code).toBe(2)
})

test.each(['table', 'json', 'jsonl', 'yaml'])(
  'scan -o %s prints large values before it fetches many more',
  async (output) => {
    const value = new Uint8Array(300_000)
    let taken = 0
    terminal.cache.scan = async function* () {
      for (; taken < 50; taken += 1) yield { key: Uint8Array.of(97), value, version: 1, expiresAt: undefined }
    }
    // The first part that is printed shows that the reader has gone, which ends the scan.
    terminal.isRead = false
    await out('-o', output)
    expect(taken).toBe(2)
  },
)

test('an object that looks like the JSON of a Buffer is printed as that object, and a Buffer as bytes', async () => {
  const lookalike = { type: 'Buffer', data: [1, 2, 300] }
  terminal.cache.entries.set('odd', { value: [lookalike, Buffer.of(1)], version: 1 })
  const printed = JSON.stringify([lookalike, { base64: 'AQ==' }])
  expect((await terminal.type('get', 'odd')).out).toBe(`${printed}\n`)
  for (const output of ['table', 'json', 'jsonl']) expect(await out('odd', '-o', output)).toContain(printed)
  expect(await out('odd', '-o', 'yaml')).toContain('- 300')
})

test('scan shows the time to live on a terminal, and keeps three columns in a pipe', async () => {
  const screen = openTerminal({ outIsTerminal: true })
  for (const { cache } of [terminal, screen]) {
    cache.entries.set('t:1', { value: 'a', version: 1, ttl: 600_000 })
    cache.entries.set('t:2', { value: 'b', version: 2 })
  }
  expect((await screen.type('scan', '--color', 'never')).out).toBe(
    'KEY  VERSION  TTL     VALUE\nt:1  1        10 min  a\nt:2  2        none    b\n',
  )
  expect(await out('t:')).toBe('KEY  VERSION  VALUE\nt:1  1        a\nt:2  2        b\n')
})
