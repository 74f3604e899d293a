// The plain port is one Redis: a command or a MULTI is whole, or it is refused before anything runs (docs/correctness.md, rule 32).
import { Readable } from 'node:stream'
import { type Cache, QuorateError } from '@quorate/client'
import { programLimitError } from '@quorate/redis-commands'
import { expect, it, vi } from 'vitest'
import { TRANSCODED_BYTES_MIN } from '../../src/programs/transcode.ts'
import { delayCalls } from '../support/delayed-calls.ts'
import { type NodePort, startNodes } from '../support/node-ports.ts'
import { tooLarge } from '../support/scripted-port.ts'

type TokenOptions = Parameters<Cache['admin']['createToken']>[1]

const ADMIN = 'first-admin-token'
const { cluster, open } = await startNodes(['n1'], 4, { tokens: { admin: ADMIN } })

let tokens = 0
let everything: string | undefined

async function createToken(options: TokenOptions): Promise<string> {
  const { cache } = await open({ token: ADMIN })
  return cluster.wait(cache.admin.createToken(`token${(tokens += 1)}`, options))
}

async function openPlain(options?: TokenOptions, writesAllKeys?: false): Promise<NodePort> {
  everything ??= await createToken({ rights: ['read', 'write'] })
  const token = options === undefined ? everything : await createToken(options)
  const port = await open({
    port: 'plain',
    token,
    ...(writesAllKeys === false && { writesAllKeys: () => false }),
  })
  await port.ask(`AUTH ${token}`)
  return port
}

async function openEmpty(writesAllKeys?: false): Promise<NodePort> {
  const port = await openPlain(undefined, writesAllKeys)
  await port.ask('FLUSHALL')
  return port
}

const namesTo = (count: number): string[] => Array.from({ length: count }, (_, at) => `k:${at}`)

/** Inline commands are short, so this sends the protocol's arrays. */
async function askLong(port: NodePort, words: readonly string[]): Promise<string[]> {
  port.send([`*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}`).join('\r\n')}`])
  return port.answers()
}

const fill = (port: NodePort, count: number): Promise<string[]> =>
  askLong(port, ['MSET', ...namesTo(count).flatMap((name) => [name, '1'])])

/** Resolves with the lines of the reply to EXEC. */
const exec = async ({ ask }: NodePort, ...commands: string[]): Promise<string> =>
  (await ask('MULTI', ...commands, 'EXEC')).slice(commands.length + 1).join(' ')

it.each(['SET row 1', 'RPUSH row 1'])(
  'a pipeline sets a flag in another database only after %s',
  async (write) => {
    const [writer, reader] = [await openEmpty(), await openPlain()]
    // The first call is slow, so a command that did not wait for it would overtake it.
    const delays = [5_000]
    delayCalls(writer.cache, cluster.time.timers, () => delays.shift() ?? 0)
    writer.send([write, 'SELECT 1', 'SET flag 1'])
    await cluster.run(1_000)
    const look = async () => (await reader.ask('SELECT 1', 'EXISTS flag', 'SELECT 0', 'EXISTS row')).join(' ')
    expect(await look()).toBe('+OK :0 +OK :0')
    await writer.answers()
    expect(await look()).toBe('+OK :1 +OK :1')
  },
)

it('a SELECT of the current database does not hold up the pipeline', async () => {
  const { cache, ask } = await openEmpty()
  await ask('SELECT 2')
  const runProgram = vi.spyOn(cache, 'runProgram')
  await ask('HSET a f 1', 'SELECT 2', 'HSET b f 1')
  expect(runProgram).toHaveBeenCalledOnce()
})

it.each([
  [['SET a 1', 'SELECT 1', 'SET b 1'], /^-ERR .*only one database/],
  [['SET a 1', 'SELECT 1', 'DBSIZE'], /^-ERR .*only one database/],
  [['SET a 1', 'SELECT 1', 'EVAL "return 1" 0'], /^-ERR .*only one database/],
  [['SET a 1', 'FLUSHALL'], /^-EXECABORT .*FLUSHALL/],
])('a MULTI of %j fails whole, and selects nothing', async (commands, error) => {
  const port = await openEmpty()
  await port.ask('SET old 1')
  expect(await exec(port, ...commands)).toMatch(error)
  expect(await port.ask('KEYS *', 'SELECT 1', 'DBSIZE')).toEqual(['*1', 'old', '+OK', ':0'])
})

it('a MULTI may select a database and then use only that one, under either of its numbers', async () => {
  const port = await openEmpty()
  expect(await exec(port, 'SELECT 3', 'SET a 1', 'SELECT 3', 'INCR a', 'SELECT 0')).toBe(
    '*5 +OK +OK +OK :2 +OK',
  )
  expect(await port.ask('GET a', 'SELECT 3', 'GET a')).toEqual(['$-1', '+OK', '2'])
})

it.each([
  ['as a script', false],
  ['as one effect', undefined],
] as const)(
  'KEYS, SCAN, DBSIZE, RANDOMKEY and FLUSHDB (%s) in a MULTI see their position in its one program',
  async (_, writesAllKeys) => {
    const port = await openEmpty(writesAllKeys)
    await port.ask('SET old 1')
    const runProgram = vi.spyOn(port.cache, 'runProgram')
    const listing = ['KEYS *', 'KEYS x*', 'SCAN 0', 'DBSIZE', 'RANDOMKEY']
    expect(
      await exec(port, 'RENAME old now', ...listing, 'FLUSHDB', 'DBSIZE', 'RANDOMKEY', 'SET new 1'),
    ).toBe('*10 +OK *1 now *0 *2 0 *1 now :1 now +OK :0 $-1 +OK')
    // The leader refuses the first attempt, because a listing needs a large program.
    expect(runProgram.mock.calls.filter(([{ isLarge }]) => isLarge)).toHaveLength(1)
    expect(await port.ask('KEYS *')).toEqual(['*1', 'new'])
    expect(await exec(port, 'SCAN x', 'FLUSHDB NOW', 'GET new')).toBe(
      '*3 -ERR invalid cursor -ERR syntax error 1',
    )
  },
)

it.each(['KEYS *', 'DBSIZE', 'FLUSHALL'])('%s alone in a MULTI needs no large program', async (command) => {
  const port = await openEmpty()
  const runProgram = vi.spyOn(port.cache, 'runProgram')
  expect(await exec(port, 'SELECT 1', command)).toMatch(/^\*2 \+OK [^-]+$/)
  expect(runProgram.mock.calls.filter(([{ isLarge }]) => isLarge)).toEqual([])
})

it('a FLUSHDB in a MULTI lists no keys', async () => {
  const port = await openEmpty()
  await port.ask('SET old 1')
  const runProgram = vi.spyOn(port.cache, 'runProgram')
  expect(await exec(port, 'SET a 1', 'FLUSHDB', 'SET b 1', 'MGET a b old')).toBe(
    '*4 +OK +OK +OK *3 $-1 1 $-1',
  )
  expect(runProgram).toHaveBeenCalledOnce()
})

it.each([3_000, 17_000])('a DEL of %i keys works on a full disk', async (count) => {
  const nodes = await startNodes(['n1'])
  const port = await nodes.open({ port: 'plain' })
  await fill(port, count)
  const { disk } = nodes.cluster.machine('n1')
  await nodes.cluster.fill(disk)
  // The deletions need room in the log, which a real node keeps in reserve.
  disk.capacityBytes += 4 * 2 ** 20
  await nodes.cluster.run(2_000)
  expect(await port.ask('SET a 1')).toEqual([expect.stringContaining('DISK_FULL')])
  expect(await askLong(port, ['DEL', ...namesTo(count)])).toEqual([`:${count}`])
})

it('a DEL of 3,000 keys is one program, also for a token that may only write', async () => {
  const admin = await openEmpty()
  await fill(admin, 3_000)
  const port = await openPlain({ rights: ['write'] })
  const runProgram = vi.spyOn(port.cache, 'runProgram')
  expect(await askLong(port, ['DEL', ...namesTo(3_001)])).toEqual([':3000'])
  expect(runProgram).toHaveBeenCalledOnce()
  expect(await admin.ask('DBSIZE')).toEqual([':0'])
})

it('a token that may not list the keys gets no OK for a FLUSHDB in a MULTI that has left them', async () => {
  const admin = await openEmpty()
  await admin.ask('SET a 1')
  const rights = { rights: ['write'], prefixes: ['a'] } as const
  const port = await openPlain(rights)
  expect(await exec(port, 'FLUSHDB', 'SET ab 1')).toMatch(/^-NOPERM /)
  expect(await admin.ask('KEYS *')).toEqual(['*1', 'a'])
})

it('a DEL of more keys than a program may have goes on in steps, and says so if a later step fails', async () => {
  const port = await openEmpty()
  const run = port.cache.runProgram.bind(port.cache)
  let stepsLeft = Infinity
  vi.spyOn(port.cache, 'runProgram').mockImplementation(async (program) => {
    if (Buffer.from(program.body).includes('DEL') && program.body.length > 8_000)
      return tooLarge(programLimitError('keys'))
    if ((stepsLeft -= 1) < 0) throw new QuorateError('TIMEOUT', 'not-done', 'no answer')
    return run(program)
  })
  const other = await openPlain()
  await fill(other, 3_000)
  expect([await askLong(port, ['DEL', ...namesTo(3_000)]), await other.ask('DBSIZE')]).toEqual([
    [':3000'],
    [':0'],
  ])
  await fill(other, 3_000)
  stepsLeft = 1
  expect(await askLong(port, ['DEL', ...namesTo(3_000)])).toEqual([
    expect.stringMatching(/a part may have been done$/),
  ])
})

/** Runs `between` after each page that the port lists. */
function betweenPages({ cache }: NodePort, between: () => Promise<unknown>): void {
  const scanKeys = cache.scanKeys.bind(cache)
  vi.spyOn(cache, 'scanKeys').mockImplementation(async function* (range, limit) {
    // Without the pattern, the shard cannot fit its answer into one page.
    for await (const page of scanKeys({ prefix: range.prefix, slots: range.slots }, limit)) {
      yield page
      await between()
    }
  })
}

it('KEYS shows one moment although a key is renamed between all of its pages, and holds up no write', async () => {
  const [reader, writer] = [await openEmpty(), await openPlain()]
  await fill(writer, 2_500)
  await writer.ask('SET a 1')
  const runProgram = vi.spyOn(reader.cache, 'runProgram')
  let name = 'a'
  const locks = []
  for (const renames of [1, 2, 3, 4, 5, 6]) {
    let left = renames
    betweenPages(reader, async () => {
      if ((left -= 1) < 0) return
      const [from, to] = [name, (name = name === 'a' ? 'z' : 'a')]
      // A native lock is an entry, but no key.
      writer.send([`RENAME ${from} ${to}`])
      locks.push(await writer.cache.database(0).lock(String.fromCodePoint(0x41 + locks.length)))
      await cluster.sleep(50)
    })
    expect(await reader.ask('KEYS ?')).toEqual(['*1', name])
    await writer.answers()
    vi.mocked(reader.cache.scanKeys).mockRestore()
  }
  await cluster.wait(Promise.all(locks.map((lock) => lock.release())))
  expect(runProgram).not.toHaveBeenCalled()
})

it('KEYS of an idle database opens no watch', async () => {
  const port = await openEmpty()
  await fill(port, 2_500)
  const watchKinds = vi.spyOn(port.cache, 'watchKinds')
  expect(await port.ask('KEYS *')).toHaveLength(2_501)
  expect(watchKinds).not.toHaveBeenCalled()
})

/** Renames the key `a` between all pages of a listing, whose watch has a gap. The returned function gives the key's current name. */
async function missChanges(reader: NodePort, writer: NodePort): Promise<() => string> {
  await writer.ask('SET a 1')
  let name = 'a'
  betweenPages(reader, async () => {
    writer.send([`RENAME ${name} ${(name = name === 'a' ? 'z' : 'a')}`])
    await cluster.sleep(50)
  })
  const gap = Object.assign(Readable.from([{ type: 'gap' }]), {
    ready: Promise.resolve(),
    requestCurrent() {},
    async return() {},
  })
  vi.spyOn(reader.cache, 'watchKinds').mockReturnValue(gap)
  return () => name
}

it('KEYS shows one moment if its watch misses changes', async () => {
  const [reader, writer] = [await openEmpty(), await openPlain()]
  await fill(writer, 2_500)
  const currentName = await missChanges(reader, writer)
  expect(await reader.ask('KEYS ?')).toEqual(['*1', currentName()])
})

it('KEYS alone in a MULTI gives a long reply if its watch misses changes', async () => {
  const [reader, writer] = [await openEmpty(), await openPlain()]
  const names = namesTo(2_500).map((name) => name.padEnd(TRANSCODED_BYTES_MIN / 2_048, '.'))
  await askLong(writer, ['MSET', ...names.flatMap((name) => [name, '1'])])
  await missChanges(reader, writer)
  const [, , ...reply] = await reader.ask('MULTI', 'KEYS k*', 'EXEC')
  expect([reply.slice(0, 2), reply.length]).toEqual([['*1', '*2500'], 2_502])
})
