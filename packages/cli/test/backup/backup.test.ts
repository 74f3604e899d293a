// The parts around a backup: which entries, how fast, where the file lies; and what restores say that change nothing.
import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { gzipSync } from 'node:zlib'
import { resolveCodec } from '@quorate/client'
import { encodeLockValue, type CopiedEntry, limits } from '@quorate/protocol'
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { BackupWriter } from '../../src/backup/backup-writer.ts'
import { openDestination } from '../../src/backup/destination.ts'
import { EntryRateLimiter } from '../../src/backup/rate-limiter.ts'
import { restoredSelectionOf, selectionOf } from '../../src/backup/selection.ts'
import { exitCodes } from '../../src/exit-code.ts'
import { openTerminal } from '../support/fake-cache.ts'

let directory: string
beforeEach(() => {
  directory = mkdtempSync(path.join(tmpdir(), 'quorate-backup-'))
})
afterEach(() => rmSync(directory, { recursive: true, force: true }))

const entry = (key: string, fields: Partial<CopiedEntry> = {}): CopiedEntry => ({
  key: Buffer.from(key),
  value: Buffer.from([0]),
  version: 1,
  expiresAt: 0,
  pinned: false,
  ...fields,
})

describe('selection of entries', () => {
  const claim = encodeLockValue({ id: 'ab'.repeat(16), ttl: 1_000, holder: '' })
  const lock = entry('lock', { pinned: true, value: Uint8Array.of(0, ...claim) })
  const session = { value: Buffer.from('\0{"cookie":{"originalMaxAge":null}}') }
  const entries = [
    entry('a'),
    entry('ab'),
    entry('session:1', session),
    entry('ended/session:1', { expiresAt: 5 }),
    entry('sess:1', session),
    entry('\0db2\0sess:1', session),
    lock,
  ]
  const taken = (select: ReturnType<typeof restoredSelectionOf>) =>
    entries.filter((one) => select(one) === null).map(({ key }) => String(key))

  test('a backup includes all entries, or only the entries that --prefix and --except select', () => {
    expect(taken(selectionOf({}))).toHaveLength(entries.length)
    expect(taken(selectionOf({ prefix: ['a', 'sess:'], except: ['ab'] }))).toEqual([
      'a',
      'sess:1',
      '\0db2\0sess:1',
    ])
  })

  test('a restore skips sessions and locks, unless a prefix selects them', () => {
    expect(taken(restoredSelectionOf({}))).toEqual(['a', 'ab'])
    expect(taken(restoredSelectionOf({ except: ['a'] }))).toEqual([])
    expect(taken(restoredSelectionOf({ prefix: ['lock'] }))).toEqual(['lock'])
    expect(taken(restoredSelectionOf({ prefix: [''] }))).toHaveLength(entries.length)
  })

  test.each(['session:42', 'sess:42', '\0db16\0{16}session:42'])(
    "a restore does not mistake an application's own entry %j for a session",
    (key) => {
      for (const expiresAt of [0, 5])
        expect(restoredSelectionOf({})(entry(key, { value: Buffer.from('\0room A'), expiresAt }))).toBeNull()
    },
  )

  test('a restore does not mistake other pinned entries, such as counters and receipts, for locks', () => {
    expect(restoredSelectionOf({})(entry('count', { pinned: true }))).toBeNull()
    expect(restoredSelectionOf({})(entry('receipt', { pinned: true, expiresAt: 5 }))).toBeNull()
  })

  test('a restore recognizes an express-session session by its value, under any prefix', () => {
    const json = JSON.stringify({ cookie: { originalMaxAge: null, path: '/' }, user: 'ada' })
    const why = (bytes: Uint8Array) =>
      restoredSelectionOf({})(entry('web:1', { value: Uint8Array.of(0, ...bytes), expiresAt: 5 }))
    expect([why(Buffer.from(json)), why(resolveCodec('msgpack').encode(json))]).toEqual([
      'sessions',
      'sessions',
    ])
    expect(why(Buffer.from('{"cookie":{"flavour":"ginger"}}'))).toBeNull()
  })
})

test('the rate limiter keeps to its rate, and counts a small entry as 1,000 bytes', () => {
  let now = 0
  const rateLimiter = new EntryRateLimiter(1_000_000, () => now)
  for (let count = 0; count < 100; count += 1)
    now += rateLimiter.consume(Array.from({ length: 100 }, () => entry('k')))
  // 10,000 entries, of which the first 524 need not wait.
  expect(now).toBeGreaterThan(9_000)
  expect(now).toBeLessThan(10_100)
  expect(new EntryRateLimiter(0, () => 0).consume([entry('k')])).toBe(0)
})

describe('the backup destination', () => {
  const context = { screen: { outIsTerminal: true } } as unknown as Parameters<typeof openDestination>[0]

  test('a backup file appears only when complete, has mode 0600, and replaces another file only if forced', async () => {
    const file = path.join(directory, 'a.bak')
    const destination = await openDestination(context, file, false)
    await destination.write(Buffer.from('one'))
    expect(existsSync(file)).toBe(false)
    writeFileSync(file, 'somebody else')
    await expect(destination.finish()).rejects.toThrow(/already exists/)
    await destination.discard()
    expect([readdirSync(directory), readFileSync(file, 'utf8')]).toEqual([['a.bak'], 'somebody else'])
    await expect(openDestination(context, file, false)).rejects.toThrow(/already exists/)
    const forced = await openDestination(context, file, true)
    await forced.write(Buffer.from('two'))
    await forced.finish()
    expect([readdirSync(directory), readFileSync(file, 'utf8')]).toEqual([['a.bak'], 'two'])
    expect(statSync(file).mode & 0o777).toBe(0o600)
  })

  test('a failed backup leaves no file behind', async () => {
    const destination = await openDestination(context, path.join(directory, 'b.bak'), false)
    await destination.write(Buffer.from('x'))
    await destination.discard()
    expect(readdirSync(directory)).toEqual([])
    const nowhere = path.join(directory, 'none', 'c.bak')
    await expect(openDestination(context, nowhere, false)).rejects.toThrow(/cannot write/)
  })

  test('a backup never replaces a pipe, a device or a directory with a file', async () => {
    const pipe = path.join(directory, 'pipe')
    execFileSync('mkfifo', [pipe])
    for (const name of [pipe, directory])
      await expect(openDestination(context, name, true)).rejects.toThrow(/is not a regular file/)
    expect(readdirSync(directory)).toEqual(['pipe'])
  })

  test('backup refuses a --rate below 200kB before it connects', async () => {
    const terminal = openTerminal()
    const { code, err } = await terminal.type('backup', path.join(directory, 'a.bak'), '--rate', '10kB')
    expect([code, err]).toEqual([exitCodes.usage, expect.stringContaining('at least 200kB')])
    expect([terminal.connections, readdirSync(directory)]).toEqual([[], []])
  })

  test('backup refuses to write to a terminal, and restore refuses to read from a terminal', async () => {
    const terminal = openTerminal({ outIsTerminal: true, inIsTerminal: true })
    const backup = await terminal.type('backup', '-')
    expect([backup.code, backup.out]).toEqual([exitCodes.usage, ''])
    expect((await terminal.type('restore', '-')).code).toBe(exitCodes.usage)
  })
})

describe('checking a backup', () => {
  const whole = (): Buffer => {
    const writer = new BackupWriter()
    const slots = new Uint8Array(limits.slots / 8).fill(0xff)
    return Buffer.concat([
      writer.begin({ format: 1, cluster: 'c', createdAt: 'then', quorate: '1' }),
      writer.part({ shard: 1, index: 1, clock: 1, lastVersion: 1, slots }),
      writer.entries([entry('k')]),
      writer.endPart(),
      writer.end(),
    ])
  }

  test('restore --check needs no cluster, and tells a complete file from a truncated file', async () => {
    const terminal = openTerminal()
    const file = path.join(directory, 'a.bak')
    writeFileSync(file, whole())
    const { code, out } = await terminal.type('restore', '--check', file, '-o', 'json')
    expect([code, JSON.parse(out)]).toEqual([
      0,
      expect.objectContaining({ whole: true, entries: 1, wanted: 1 }),
    ])
    expect((await terminal.type('restore', '--check', file)).out).toMatch(/^whole: 1 entry, /)
    writeFileSync(file, whole().subarray(0, -1))
    expect(await terminal.type('restore', '--check', file)).toMatchObject({
      code: exitCodes.failed,
      err: expect.stringContaining('is truncated'),
    })
    expect((await terminal.type('restore', '--check', path.join(directory, 'none'))).err).toMatch(
      /cannot read/,
    )
    expect(terminal.connections).toEqual([])
  })

  test('restore reads gzip files, including multi-member files, and reports gzip damage', async () => {
    const terminal = openTerminal()
    const check = (bytes: Buffer) => {
      terminal.input = bytes
      return terminal.type('restore', '--check', '-')
    }
    const packed = Buffer.concat([gzipSync(whole().subarray(0, 50)), gzipSync(whole().subarray(50))])
    expect((await check(packed)).out).toMatch(/^whole: 1 entry, /)
    expect((await check(packed.subarray(0, -4))).err).toMatch(/is truncated/)
    expect((await check(Buffer.from(packed).fill(0xff, packed.length - 8))).err).toMatch(
      /damaged: gzip reports/,
    )
    expect((await check(gzipSync(Buffer.alloc(10_000_000)))).err).toMatch(/not a Quorate backup/)
  })

  test.each([
    ['zstd', '28b52ffd0458'],
    ['xz', 'fd377a585a00'],
    ['bzip2', '425a68393141'],
  ])('restore refuses a %s file, and prints the command that unpacks it', async (name, hex) => {
    const terminal = openTerminal()
    terminal.input = Buffer.from(hex, 'hex')
    const { code, err } = await terminal.type('restore', '--check', '-')
    expect([code, err]).toEqual([
      exitCodes.failed,
      expect.stringContaining(`${name} -dc FILE | quorate restore -`),
    ])
  })

  test('restore reads a backup from a named pipe', async () => {
    const pipe = path.join(directory, 'pipe')
    execFileSync('mkfifo', [pipe])
    const [{ code, out }] = await Promise.all([
      openTerminal().type('restore', '--check', pipe, '-o', 'json'),
      writeFile(pipe, whole()),
    ])
    expect([code, JSON.parse(out)]).toEqual([0, expect.objectContaining({ whole: true, entries: 1 })])
  })

  test('restore checks all of standard input, and leaves no temporary file behind', async () => {
    const terminal = openTerminal()
    // The system's temporary directory may briefly hold the input of a test in another process.
    vi.stubEnv('TMPDIR', directory)
    onTestFinished(() => void vi.unstubAllEnvs())
    terminal.input = whole()
    expect((await terminal.type('restore', '--check', '-')).code).toBe(0)
    terminal.input = ''
    expect((await terminal.type('restore', '-')).err).toMatch(/the backup is empty/)
    expect(readdirSync(tmpdir())).toEqual([])
    expect(terminal.cache.entries.size).toBe(0)
  })
})
