// The parts of `quorate copy` that need no Redis server. packages/harness/test/redis-port has the tests with servers.
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { limits, slotOf } from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, onTestFinished, test, vi } from 'vitest'
import { batchesOf } from '../../src/copy/database.ts'
import { resolveEnd } from '../../src/copy/end-flags.ts'
import { KeyBacklog, LARGE_KEY_REST_MS } from '../../src/copy/follow/backlog.ts'
import { BoundedKeys } from '../../src/copy/follow/bounded-keys.ts'
import { RedisConnection } from '../../src/copy/redis-connection.ts'
import { parseRedisUrl } from '../../src/copy/redis-url.ts'
import { progressLine } from '../../src/copy/progress-line.ts'
import { ELEMENT_BYTES, ReplyParser } from '../../src/copy/reply-parser.ts'
import { bytesOf, encodeCommand, KeyError, ReplyTooLarge } from '../../src/copy/resp.ts'
import { isTemporaryKey, temporaryKeyFor, withoutTemporarySuffix } from '../../src/copy/temporary-key.ts'
import { placesToRepeat } from '../../src/copy/transient-failures.ts'
import { openTerminal } from '../support/fake-cache.ts'

const binary = fc.string({ unit: fc.constantFrom('{', '}', 'a', '\r', '\n', '\0', '\xff', '$') })

test('the parser returns the same replies wherever the chunks end', async () => {
  await fc.assert(
    fc.property(fc.array(binary), fc.integer({ min: 1, max: 40 }), (words, size) => {
      const bytes = bytesOf(`*3\r\n${encodeCommand(words)}$-1\r\n:9007199254740993\r\n-ERR no\r\n+OK\r\n`)
      const parser = new ReplyParser()
      const replies = []
      for (let at = 0; at < bytes.length; at += size)
        replies.push(...parser.push(bytes.subarray(at, at + size)))
      expect(replies).toEqual([[words, null, '9007199254740993'], new KeyError('ERR no'), 'OK'])
    }),
  )
})

test('the parser discards exactly the replies that do not fit into its room', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.array(binary)),
      fc.nat(300),
      fc.integer({ min: 1, max: 40 }),
      (arrays, room, size) => {
        const bytes = bytesOf(arrays.map(encodeCommand).join(''))
        const parser = Object.assign(new ReplyParser(), { room })
        const replies = []
        for (let at = 0; at < bytes.length; at += size)
          replies.push(...parser.push(bytes.subarray(at, at + size)))
        let left = room
        const expected = arrays.map((words) => {
          const needed = words.join('').length + words.length * ELEMENT_BYTES
          return needed > left ? new ReplyTooLarge(needed) : ((left -= needed), words)
        })
        expect(replies).toEqual(expected)
      },
    ),
  )
})

test('the parser keeps no chunk of a string that does not fit', () => {
  const parser = Object.assign(new ReplyParser(), { room: 100 })
  const concat = vi.spyOn(Buffer, 'concat')
  onTestFinished(() => concat.mockRestore())
  const chunks = ['$2000\r\n', 'x'.repeat(1_000), 'x'.repeat(1_000), '\r\n+OK\r\n']
  expect(chunks.flatMap((chunk) => [...parser.push(bytesOf(chunk))])).toEqual([
    new ReplyTooLarge(2_000),
    'OK',
  ])
  expect(concat).not.toHaveBeenCalled()
})

test('the progress shows the rate, and the time that remains if the number of keys is known', () => {
  const step = { name: 'comparing', startedAt: 1_000, keysBefore: 900, keys: 900 } as const
  const work = { finishedKeys: 1_200, counts: { bytes: 0 }, members: { counts: { done: 0, left: 0, ms: 0 } } }
  expect(progressLine(step, work, 11_000)).toBe('comparing (2/3): 300 of 900 keys, 30 per second, 20 s left')
  expect(progressLine({ ...step, keys: 0 }, work, 11_000)).toBe('comparing (2/3): 300 keys, 30 per second')
})

test('the time that remains includes the members of large keys', () => {
  const step = { name: 'comparing', startedAt: 0, keysBefore: 0, keys: 1_000 } as const
  const lineAt = (done: number): string =>
    progressLine(
      step,
      { finishedKeys: 990, counts: { bytes: 0 }, members: { counts: { done, left: 400, ms: 5_000 } } },
      10_000,
    )
  expect(lineAt(100)).toBe('comparing (2/3): 990 of 1000 keys, 400 members to go, 20 s left')
  expect(lineAt(0)).toBe('comparing (2/3): 990 of 1000 keys, 400 members to go')
})

test('only the commands and the whole transactions that have failed for a passing reason are repeated', () => {
  const commands = 'GET GET MULTI SET EXEC MULTI SET EXEC SET SET GET'.split(' ').map((name) => [name])
  const [lost, full] = [
    new KeyError('ERR NO_LEADER: none'),
    new KeyError('ERR OVERLOADED: full (protected_entries)'),
  ]
  const replies = [
    'a',
    lost,
    'OK',
    'QUEUED',
    ['OK'],
    'OK',
    new KeyError('LOADING'),
    new KeyError('EXECABORT'),
    full,
    new KeyError('OOM'),
    new KeyError('MOVED 1 a:1'),
  ]
  expect(placesToRepeat(commands, replies, false)).toEqual([1, 5, 6, 7])
  expect(placesToRepeat(commands, replies, true)).toEqual([1, 5, 6, 7, 10])
})

test('a set of keys refuses those beyond its bound, says so, and has room again after a deletion', () => {
  const keys = new BoundedKeys<number>(2_500)
  for (const [at, letter] of ['a', 'a', 'b'].entries()) keys.add(letter.repeat(1_000), at)
  expect([keys.hasOverflowed, ...keys.entries.values()]).toEqual([false, 0, 2])
  keys.add('c'.repeat(1_000), 3)
  keys.delete('a'.repeat(1_000))
  keys.add('d'.repeat(1_000), 4)
  expect([keys.hasOverflowed, ...keys.entries.values()]).toEqual([true, 2, 4])
})

test('a large key waits until it has rested, and twice as long after each copy', () => {
  const backlog = new KeyBacklog(0)
  for (const at of [0, 1]) backlog.postpone('board', at)
  expect([0, 1, 2].map((ms) => backlog.takeRested(LARGE_KEY_REST_MS + ms))).toEqual([[], ['board'], []])
  backlog.postpone('board', 0)
  expect([-1, 0].map((ms) => backlog.takeRested(2 * LARGE_KEY_REST_MS + ms))).toEqual([[], ['board']])
  backlog.postpone('board', 0)
  expect(backlog.takeRested(Infinity)).toEqual(['board'])
})

test.each([
  ['valkey://host', false],
  ['VALKEYS://host', true],
  ['redis://host', false],
])('%s is a URL, and its TLS is %s', (text, isTls) => {
  expect(parseRedisUrl(text, 'from')).toMatchObject({ host: 'host', isTls })
})

test('the parser refuses the answer of an HTTP server', () => {
  expect(() => [...new ReplyParser().push(bytesOf('HTTP/1.1 400'))]).toThrow(
    'does not speak the Redis protocol',
  )
})

test('a temporary key has the slot and the prefix of its key, and is never a long key', async () => {
  await fc.assert(
    fc.property(
      binary,
      fc.constantFrom(0, 920, 1_000, 16_000),
      binary,
      fc.constantFrom('', '\0db7\0'),
      (head, padding, tail, prefix) => {
        const key = `${head}${'k'.repeat(padding)}${tail}`
        const name = temporaryKeyFor(key, prefix)
        expect(slotOf(bytesOf(prefix + name))).toBe(slotOf(bytesOf(prefix + key)))
        expect(name.slice(0, Math.min(900, key.length))).toBe(key.slice(0, 900))
        expect(name.length).toBeLessThan(limits.shortKeyBytes - 32)
        expect([isTemporaryKey(name), isTemporaryKey(key)]).toEqual([true, false])
      },
    ),
  )
})

test('a URL gives the user, the decoded password, the IPv6 host and the database', () => {
  expect(parseRedisUrl('rediss://ada:p%40ss@[::1]/16', 'to')).toEqual({
    end: 'to',
    host: '::1',
    port: 6379,
    isTls: true,
    user: 'ada',
    password: 'p@ss',
    hasLoneName: false,
    database: 16,
    verifiesServer: true,
    tlsFiles: { ca: null, cert: null, key: null },
  })
})

test.each([
  ['redis://p%40ss@host', { user: '', password: 'p@ss' }],
  ['redis://ada:@host', { user: 'ada', password: null }],
  ['redis://ada@host?password=p%40ss&db=3', { user: 'ada', password: 'p@ss', database: 3 }],
  ['rediss://:pw@host:6380?ssl_cert_reqs=none', { password: 'pw', verifiesServer: false }],
  ['rediss://host/2?ssl_cert_reqs=CERT_NONE', { database: 2, verifiesServer: false }],
  ['rediss://host/0?ssl_cert_reqs=CERT_OPTIONAL', { verifiesServer: true }],
  ['rediss://host/0?ssl_cert_reqs=required', { verifiesServer: true }],
])('%s, as redis-cli, Heroku or Celery write it, means %j', (text, meaning) => {
  expect(resolveEnd('from', text, {})).toMatchObject(meaning)
})

test('the name in redis://NAME@HOST is the user if the environment has the password', () => {
  vi.stubEnv('QUORATE_TO_PASSWORD', 'hunter2')
  onTestFinished(() => void vi.unstubAllEnvs())
  expect(resolveEnd('to', 'redis://ada@host', {})).toMatchObject({ user: 'ada', password: 'hunter2' })
})

test.each([
  ['redis://:hunter2/x@127.0.0.1:1', [], 'FROM is not a URL'],
  ['redis://:hunter2%@127.0.0.1:1', [], 'FROM is not a URL'],
  ['quorate://hunter2@127.0.0.1:1', [], "name Quorate's Redis port"],
  ['redis://:hunter2@127.0.0.1:2', [], 'the same database'],
  ['redis://:hunter2@127.0.0.1:1/1', ['--db', '0'], 'not both'],
  ['redis://:hunter2@127.0.0.1:1', ['--db', '0:2', '--db', '1:2'], 'twice'],
  ['rediss://:hunter2@127.0.0.1:1', ['--from-key', 'key.pem'], '--from-key needs --from-cert'],
  ['redis://localhost?hunter2@127.0.0.1:1', [], 'percent-encode'],
  ['redis://hunter2@127.0.0.1:1?ssl=true', [], 'unknown parameter'],
  ['redis://hunter2@127.0.0.1:1?ssl_cert_reqs=none', [], 'ssl_cert_reqs needs a rediss:// URL'],
  ['rediss://hunter2@127.0.0.1:1?ssl_cert_reqs=no', [], 'must be none, optional or required'],
  ['redis://:hunter2@127.0.0.1:1', ['--follow', '--check'], 'cannot be used with'],
  ['redis://:hunter2@127.0.0.1:1', ['--follow', '--db', '0:1', '--db', '0:2'], 'only once'],
  ['127.0.0.1:1', [], 'begin it with redis://'],
  ['redis://:hunter2@127.0.0.1:1', ['--from-ca', 'ca.pem'], 'needs a rediss:// URL'],
])('copy from %s with %j is a usage error that does not print the password', async (from, flags, message) => {
  const { code, err } = await openTerminal().type('copy', from, 'redis://127.0.0.1:2', ...flags)
  expect(err).toContain(message)
  expect(err).not.toContain('hunter2')
  expect(code).toBe(2)
})

test("an error of the server names the user's key instead of the temporary key", () => {
  const messageFor = (key: string): string =>
    `NOPERM may not write the key ${JSON.stringify(key)}; nothing was done`
  expect(withoutTemporarySuffix(messageFor(temporaryKeyFor('app:1', '')))).toBe(messageFor('app:1'))
})

/** Starts a server that sends the same reply to each request. */
async function startServer(reply: string, onRequest?: () => void): Promise<string> {
  const server = createServer((socket) =>
    socket
      .on('error', () => socket.destroy())
      .on('data', () => {
        onRequest?.()
        socket.write(reply)
      }),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return `redis://127.0.0.1:${(server.address() as AddressInfo).port}`
}

test('a port that requires TLS gets the hint to use rediss://', async () => {
  const url = await startServer('-ERR this port requires TLS\r\n')
  const { err } = await openTerminal().type('copy', `${url}/0`, `${url}/1`)
  expect(err).toMatch(/requires TLS\nhint: .*rediss:/)
})

test('an idle connection sends PING, so that the server does not close it', async () => {
  let requests = 0
  const url = parseRedisUrl(await startServer('+PONG\r\n', () => (requests += 1)), 'from')
  const connection = await RedisConnection.open(url, { timeout: 500, signal: new AbortController().signal })
  onTestFinished(() => connection.close())
  await vi.waitFor(() => expect(requests).toBeGreaterThan(1), { timeout: 4_000 })
})

test('a batch of scanned keys ends at 1 MiB of names', () => {
  const sizesOf = (count: number, length: number): number[] =>
    batchesOf(Array.from({ length: count }, () => 'k'.repeat(length))).map((batch) => batch.length)
  expect([sizesOf(0, 1), sizesOf(1_000, 1_024), sizesOf(130, 16_384)]).toEqual([[], [1_000], [64, 64, 2]])
})

test('a large key has not rested if it was reported during a long round', () => {
  const backlog = new KeyBacklog(0)
  for (const key of ['busy', 'idle']) backlog.postpone(key, 0)
  expect(backlog.takeRested(100_000, new Map([['busy', 1]]))).toEqual(['idle'])
  expect(backlog.takeRested(Infinity)).toEqual(['busy'])
})
