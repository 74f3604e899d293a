// Real commands and scripts in a batch whose rows must be fetched (docs/internals/programs.md, "Rows on disk").
import { ProgramRunner } from '@quorate/redis-commands'
import { decodeProgramReply, encodeProgram, programLimits, valueLength } from '@quorate/protocol'
import { keyName } from '@quorate/state-machine'
import * as fc from 'fast-check'
import { expect, it, onTestFinished, vi } from 'vitest'
import { bytes, MemoryHost, shown } from '../../../../redis-commands/test/memory-host.ts'
import { ProgramBatch } from '../../../src/shard/programs/program-batch.ts'

const runner = new ProgramRunner()
const range = (length: number): string[] => Array.from({ length }, (_, at) => String(at))

/** Runs transactions as one batch against the host's entries, of which only those that `isInMemory` accepts need no fetch. */
function finishBatch(disk: MemoryHost, transactions: string[][][], isInMemory: (name: string) => boolean) {
  const fetched = new Set<string>()
  const checksByStep = [0]
  const rows = {
    fetchedBytes: 0,
    read: (key, name) => (isInMemory(name) || fetched.has(name) ? disk.read(key) : undefined),
    isAbsent: (name) => {
      checksByStep[checksByStep.length - 1] += 1
      return fetched.has(name) && !disk.entries.has(name)
    },
  }
  const sessions = { mayRun: () => true, mayStore: () => true, add: () => {} }
  const state = { clock: 0, programRows: () => rows, programSessions: () => sessions }
  const source = new MemoryHost()
  const settings = { random: () => source.random(), pageBytes: disk.pageBytes, collectionBytesMax: Infinity }
  const programs = transactions.map((commands) => {
    const body = encodeProgram({
      isTransaction: true,
      commands: commands.map((words) => ({ database: 0, argv: words.map(bytes) })),
    })
    return { slot: disk.slot, attempt: {}, request: { slot: disk.slot, body, caller: source } }
  })
  const batch = new ProgramBatch(
    { state, unapplied: [], runner, settings, admit: () => () => {} },
    programs,
    disk.now,
  )
  let fetches = 0
  for (const keys of batch.run()) {
    checksByStep.push(0)
    fetches += Math.min(1, keys.length)
    for (const key of keys) {
      fetched.add(keyName(key))
      const entry = disk.read(key)
      if (entry !== null) rows.fetchedBytes += valueLength(entry.value)
    }
  }
  return { batch, fetches, checksByStep }
}

function runBatch(disk: MemoryHost, commands: string[][], isInMemory: (name: string) => boolean) {
  const { batch, fetches } = finishBatch(disk, [commands], isInMemory)
  const [{ logged, changes }] = batch.runs[0].logged
  const [view] = batch.runs[0].views
  const { status, reply } = logged.result
  const replies =
    status === 'replied' ? shown(decodeProgramReply(reply).replies) : Buffer.from(reply).toString()
  const written = changes.map(
    ({ effect: { key, value } }) => `${keyName(key)}=${value?.bytes && keyName(value.bytes)}`,
  )
  return { outcome: { replies, written, keys: view?.keys.map(keyName) }, fetches, work: batch.work }
}

const warm = (disk: MemoryHost, commands: string[][]) => runBatch(disk, commands, () => true)
const cold = (disk: MemoryHost, commands: string[][]) => runBatch(disk, commands, () => false)
const script = (source: string, ...args: string[]): string[] => ['EVAL', source, '0', ...args]

/** Each key names the next one, so a guess never gets further than one key. */
function withChain(disk: MemoryHost, length: number): MemoryHost {
  disk.send('MSET', ...range(length).flatMap((at) => [`{a}${at}`, String(Number(at) + 1)]))
  return disk
}

const FOLLOW = `local at = '0' for _ = 1, ARGV[1] do at = redis.call('GET', '{a}' .. at) end return at`

it('the replies, effects and keys of a program do not depend on which rows are in memory', async () => {
  const disk = withChain(Object.assign(new MemoryHost(), { pageBytes: 64 }), 20)
  disk.send('RPUSH', '{a}list', ...range(200))
  disk.send('SADD', '{a}set', ...range(200))
  disk.send('ZADD', '{a}zset', ...range(200).flatMap((member) => [member, member]))
  for (const name of range(4)) disk.send('HSET', `{a}job${name}`, 'data', name.repeat(100), 'tries', '1')
  const number = fc.nat(200).map(String)
  const job = fc.nat(5).map((name) => `{a}job${name}`)
  const command = fc.oneof(
    fc.tuple(fc.constant('LPOP'), fc.constant('{a}list'), fc.nat(30).map(String)),
    fc.tuple(fc.constantFrom('SPOP', 'SRANDMEMBER'), fc.constant('{a}set')),
    fc.tuple(fc.constant('ZINCRBY'), fc.constant('{a}zset'), number, number),
    fc.tuple(fc.constant('ZREMRANGEBYRANK'), fc.constant('{a}zset'), fc.constant('0'), number),
    fc.tuple(fc.constant('HINCRBY'), job, fc.constantFrom('tries', 'data'), number),
    fc.tuple(fc.constantFrom('RENAME', 'COPY', 'DEL', 'SET'), job, job),
  )
  const call = fc.constantFrom(
    'return redis.call(unpack(ARGV))',
    'return redis.pcall(unpack(ARGV))',
    'return {pcall(function() return redis.call(unpack(ARGV)) end)}',
    'return {pcall(redis.call, unpack(ARGV))}',
    null,
  )
  const step = fc
    .tuple(call, command)
    .map(([source, words]) => (source === null ? words : script(source, ...words)))
  // A longer chain causes more restarts, after which the batch waits for pages, and then for all rows.
  const chain = fc.constantFrom('0', '5', '20')
  const property = fc.property(
    chain,
    fc.array(step, { minLength: 4 }),
    fc.func(fc.nat(3)),
    (length, steps, draw) => {
      const commands = [script(FOLLOW, length), ...steps]
      expect(runBatch(disk, commands, (name) => draw(name) === 0).outcome).toEqual(
        warm(disk, commands).outcome,
      )
    },
  )
  await fc.assert(property, { numRuns: 60 })
})

it('a script that follows 2,000 keys on disk takes little more work than in memory', () => {
  const disk = withChain(new MemoryHost(), 2_000)
  const { outcome, work } = cold(disk, [script(FOLLOW, '2000')])
  expect(outcome.replies).toEqual(['2000'])
  expect(work).toBeLessThan(2 * warm(disk, [script(FOLLOW, '2000')]).work)
})

it('a transaction that pops 300 pages from disk one after another succeeds', () => {
  const disk = new MemoryHost()
  const jobs = range(300).map((id) => id.padEnd(3_000))
  disk.send('RPUSH', '{a}', ...jobs)
  const pops = jobs.map(() => ['LPOP', '{a}'])
  expect(cold(disk, pops).outcome.replies).toEqual(jobs)
})

it('a script over many jobs on disk fetches their keys together, also after it has waited for pages', () => {
  const disk = Object.assign(new MemoryHost(), { pageBytes: 256 })
  disk.send('RPUSH', '{a}', ...range(500))
  for (const id of range(500)) disk.send('HSET', `{a}${id}`, 'data', id)
  const remove = `for _, id in ipairs(redis.call('LRANGE', '{a}', 0, -1)) do redis.call('DEL', '{a}' .. id, '{a}logs' .. id) end`
  const { outcome, fetches } = cold(disk, [script(remove)])
  expect(outcome.written).toHaveLength(500)
  expect(fetches).toBeLessThan(10)
})

it('a long script that overwrites a key on disk without reading it succeeds', () => {
  const disk = withChain(new MemoryHost(), 10)
  const run = runner.run.bind(runner)
  const spy = vi.spyOn(runner, 'run').mockImplementation(function* (body, host) {
    return { ...(yield* run(body, host)), work: 900_000 }
  })
  onTestFinished(() => spy.mockRestore())
  const commands = [script(FOLLOW.replace('return at', `return redis.call('SET', '{a}' .. at, 'end')`), '5')]
  expect(cold(disk, commands).outcome).toEqual({ ...warm(disk, commands).outcome, replies: ['OK'] })
})

it('a script is not given up because of the rows that were fetched for a later program of its batch', () => {
  const disk = withChain(new MemoryHost(), 10)
  disk.send('SET', '{a}large', 'x'.repeat(1_000_000))
  const large = range(150).map((at) => `{a}large${at}`)
  for (const key of large) disk.entries.set(key, disk.entries.get('{a}large'))
  const { batch } = finishBatch(disk, [[script(FOLLOW, '5')], [['EXISTS', ...large]]], () => false)
  // The queue then runs the script alone.
  expect(batch.runs).toHaveLength(0)
})

it('a batch yields while it checks the guesses of many missing keys', () => {
  const exists = ['EXISTS', ...range(20_000).map((at) => `{a}${at}`)]
  const { checksByStep } = finishBatch(new MemoryHost(), [[exists]], () => false)
  expect(Math.max(...checksByStep)).toBeLessThan(10_000)
})

it.each([
  ['SINTER', []],
  ['SDIFF', ['{a}other']],
  ['ZINTER', ['30']],
  ['ZDIFF', ['31', '{a}other']],
])('%s fetches the pages of all its inputs together', (name, first) => {
  const disk = Object.assign(new MemoryHost(), { pageBytes: 128 })
  const keys = range(30).map((at) => `{a}${at}`)
  for (const key of keys) disk.send('SADD', key, ...range(40))
  disk.send('SADD', '{a}other', '1', 'only here')
  const commands = [[name, ...first, ...keys]]
  const { outcome, fetches } = cold(disk, commands)
  expect(outcome).toEqual(warm(disk, commands).outcome)
  expect(fetches).toBeLessThan(10)
})

it('a script that cannot wait ends at the limit of restarts, and the error names that limit', () => {
  const follow = `local at = '0' while at do at = select(2, pcall(redis.call, 'GET', '{a}' .. at)) end`
  const { outcome } = cold(withChain(new MemoryHost(), 100), [script(follow)])
  expect(outcome.replies).toMatch(/start over 64 times.*\(limit: fetches\)$/)
})

it('missing keys do not count towards the limit of keys, but existing and new keys do', () => {
  const { keys } = programLimits
  const disk = withChain(new MemoryHost(), keys + 1)
  const names = (count: number, prefix = ''): string[] => range(count).map((at) => `{a}${prefix}${at}`)
  const repliesTo = (...commands: string[][]) => warm(disk, commands).outcome.replies
  expect(repliesTo(['EXISTS', ...names(keys), ...names(keys, 'missing')])).toEqual([keys])
  expect(repliesTo(['EXISTS', ...names(keys + 1)])).toMatch(/more than 16384 keys.*\(limit: keys\)$/)
  expect(repliesTo(['EXISTS', ...names(keys)], ['SET', '{a}new', '1'])).toMatch(/\(limit: keys\)$/)
})

it('a script stops at its next pause once it has used too many keys', () => {
  const disk = withChain(new MemoryHost(), programLimits.keys + 1)
  const run = (count: number) =>
    warm(disk, [script(`for i = 0, ${count - 1} do redis.call('DEL', '{a}' .. i) end`)])
  const [fitting, refused] = [run(programLimits.keys), run(4 * programLimits.keys)]
  expect(fitting.outcome.written).toHaveLength(programLimits.keys)
  expect(refused.outcome.replies).toMatch(/\(limit: keys\)$/)
  expect(refused.work / fitting.work).toBeCloseTo(1, 0)
})

it('a batch pauses between a command that changes thousands of keys and the encoding of its effects', () => {
  const pausesFor = (count: number): number => {
    const mset = ['MSET', ...range(count).flatMap((at) => [`{a}${at}`, 'x'])]
    return finishBatch(new MemoryHost(), [[mset]], () => true).checksByStep.length - 1
  }
  expect([pausesFor(1_000), pausesFor(5_000)]).toEqual([0, 1])
})

it.each([
  ['read_bytes', /more than 33554432 bytes/, range(40).map((at) => ['STRLEN', `{a}${at}`])],
  ['written_bytes', /needs 4000\d{3} bytes/, range(4).map((at) => ['COPY', `{a}${at}`, `{a}copy${at}`])],
  ['reply_bytes', /a reply of 3000\d{3} bytes/, range(3).map((at) => ['GET', `{a}${at}`])],
])('a program beyond the limit %s gets an error with that name and the amount', (limit, amount, commands) => {
  const disk = new MemoryHost()
  disk.send('SET', '{a}0', 'x'.repeat(1_000_000))
  for (const at of range(40)) disk.entries.set(`{a}${at}`, disk.entries.get('{a}0'))
  for (const { outcome } of [warm(disk, commands), cold(disk, commands)]) {
    expect(outcome.replies).toMatch(amount)
    expect(outcome.replies).toContain(`(limit: ${limit})`)
    expect(outcome.written).toEqual([])
  }
})
