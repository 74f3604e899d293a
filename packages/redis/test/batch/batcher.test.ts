// What the batcher sends and when, against a client whose answers the test gives (docs/internals/redis-port.md, "Batches").
import {
  bundleLimits,
  decodeBundle,
  encodeBundleReply,
  type Program,
  type ProgramResult,
  QuorateError,
  REFUSED,
  slotOf,
} from '@quorate/protocol'
import { VirtualTime } from '@quorate/runtime'
import { expect, it } from 'vitest'
import { WAIT_MS_MAX } from '../../src/batch/batch-queue.ts'
import { Batcher } from '../../src/batch/batcher.ts'
import type { ProgramEnd } from '@quorate/client/bundles'

const bytes = (text: string): Buffer => Buffer.from(text)
const textOf = (given: Uint8Array): string => Buffer.from(given).toString()
const replied = (reply: Uint8Array): ProgramResult => ({ type: 'program', status: 'replied', reply })
const value = (length: number) => ({ type: 'bytes', bytes: new Uint8Array(length) }) as const

/** Shows a bundle as `[a >b -c]`, where `b` follows `a` and `c` is skipped. */
function shown({ key, body }: Pick<Program, 'key' | 'body'>): string {
  const names = decodeBundle(body)?.map(
    (one) => `${one.isSkipped ? '-' : ''}${one.followsPrevious ? '>' : ''}${textOf(one.key)}`,
  )
  return names === undefined ? textOf(key) : `[${names.join(' ')}]`
}

const shownEnd = (end: ProgramEnd): string =>
  end instanceof QuorateError ? `${end.code} ${end.outcome}` : textOf(end.reply)

interface Request {
  readonly program?: Program
  readonly resolve: (answer: unknown) => void
  readonly reject: (error: Error) => void
}

/** Only the key `far` belongs to a second shard. The thread is always busy, or always idle. */
function start({ isIdle = false } = {}) {
  const time = new VirtualTime()
  const requests = new Map<string, Request>()
  const sent: string[] = []
  const ends: Record<string, string[]> = {}
  const request = (name: string, program?: Program): Promise<never> =>
    new Promise((resolve, reject) => {
      sent.push(name)
      requests.set(name, { program, resolve, reject })
    })
  const batcher = new Batcher(
    {
      shardOf: (slot) => (slot === slotOf(bytes('far')) ? 2 : 1),
      readRaw: (keys) => request(`read ${keys.map(textOf).join(' ')}`),
      writeInOrder: (writes) => request(`write ${writes.map(({ key }) => textOf(key)).join(' ')}`),
      runProgram: (program) => request(shown(program), program),
    },
    { timers: time.timers, now: () => time.nowMs, idleMs: () => (isIdle ? time.nowMs : 0) },
  )
  /** Returns the requests that have left since the last call, after this much more time. */
  const pass = async (ms = 0.1): Promise<string[]> => {
    await time.run(ms)
    return sent.splice(0)
  }
  /** Starts one call with a program for each of the keys in `names`. Its ends appear in `ends`. */
  const run = (names: string, options: Partial<Program> = {}): void => {
    const programs = names
      .split(' ')
      .map((name) => ({ key: bytes(name), body: bytes('x'), isReadOnly: false, ...options }))
    void batcher.run(programs).then((all) => (ends[names] = all.map(shownEnd)))
  }
  /** Answers a bundle with a list, and a single program with a string. */
  const answer = (name: string, replies: string | (string | null)[]): Promise<string[]> => {
    const resultOf = (one: string | null) => (one === null ? null : replied(bytes(one)))
    requests
      .get(name)
      .resolve(Array.isArray(replies) ? replied(encodeBundleReply(replies.map(resultOf))) : resultOf(replies))
    return pass()
  }
  const read = (names: string) => batcher.read(names.split(' ').map(bytes))
  return { batcher, requests, ends, pass, run, read, answer }
}

it('the programs of a turn share a bundle for each shard, in which reading and writing ones stay apart', async () => {
  const { ends, pass, run, answer, requests } = start()
  for (const names of ['a', 'b c', 'far']) run(names)
  for (const names of ['d', 'e']) run(names, { isReadOnly: true })
  expect(await pass()).toEqual(['[a b >c]', 'far', '[d e]'])
  expect([...requests.values()].map(({ program }) => [program.isReadOnly, program.isShared])).toEqual([
    [false, true],
    [false, undefined],
    [true, true],
  ])
  await answer('[a b >c]', ['1', '2', '3'])
  expect(ends).toEqual({ a: ['1'], 'b c': ['2', '3'] })
})

it('on a busy thread, calls wait for the previous batch, and leave together as soon as it ends', async () => {
  const { pass, run, answer } = start()
  run('a')
  await pass()
  for (const name of ['b', 'c']) {
    run(name)
    expect(await pass(1)).toEqual([])
  }
  expect(await answer('a', '1')).toEqual(['[b c]'])
  expect(await pass(100)).toEqual([])
})

it('on an idle thread, calls leave while earlier batches are in flight', async () => {
  const { pass, read } = start({ isIdle: true })
  void read('a')
  await pass(2)
  for (const name of ['b', 'c']) {
    void read(name)
    expect(await pass()).toEqual([`read ${name}`])
  }
})

it('on an idle thread, a call that came too early leaves without a further call', async () => {
  const { pass, read } = start({ isIdle: true })
  void read('a')
  await pass(0.01)
  void read('b')
  expect(await pass(0.01)).toEqual([])
  expect(await pass(2)).toEqual(['read b'])
})

it('a call that never ends holds up the next batch for 5 ms, and neither reads nor later batches at all', async () => {
  const { batcher, pass, run, read, answer } = start()
  void batcher.write([{ key: bytes('stuck'), command: { op: 'del', condition: { type: 'always' } } }], 5)
  await pass()
  run('a')
  void read('k')
  expect(await pass(WAIT_MS_MAX - 0.1)).toEqual(['read k'])
  expect(await pass(0.2)).toEqual(['a'])
  await answer('a', '1')
  run('b')
  expect(await pass()).toEqual(['b'])
})

it('a program that a bundle has left out goes alone and holds up nothing, and unreached ones lead the next bundle', async () => {
  const { ends, pass, run, answer } = start()
  for (const names of ['a b', 'c d', 'e', 'f']) run(names)
  await pass()
  run('g')
  expect(await answer('[a >b c >d e f]', ['1', null, null, null])).toEqual(['c', '[e f g]'])
  await answer('c', '2')
  expect(ends).toEqual({ 'a b': ['1'], 'c d': ['2'] })
})

it.each([
  ['is refused', REFUSED],
  ['exceeds a limit as a whole', { type: 'program', status: 'tooLarge', reply: bytes('') }],
])('if a bundle %s, its calls go alone, and the next batch is a bundle again', async (_, result) => {
  const { pass, run, requests } = start()
  for (const names of ['a b', 'c']) run(names)
  await pass()
  for (const name of ['d', 'e']) run(name)
  requests.get('[a >b c]').resolve(result)
  expect(await pass()).toEqual(['a', 'c', '[d e]'])
})

it('an unknown outcome reaches every program of the bundle, and none is sent again', async () => {
  const { ends, pass, run, requests } = start()
  for (const names of ['a b', 'c']) run(names)
  await pass()
  requests.get('[a >b c]').reject(new QuorateError('TIMEOUT', 'unknown', 'no answer'))
  expect(await pass(100)).toEqual([])
  expect(ends).toEqual({ 'a b': ['TIMEOUT unknown', 'TIMEOUT unknown'], c: ['TIMEOUT unknown'] })
})

it('if a bundle gets the reply of a single program, its programs are sent alone', async () => {
  const { pass, run, answer } = start()
  run('a')
  run('b')
  await pass()
  expect(await answer('[a b]', '\u0001an error reply')).toEqual(['a', 'b'])
})

it('pops share a bundle only with each other, and only that bundle outlasts its deadline', async () => {
  const { pass, run, requests } = start()
  for (const name of ['a', 'pop1', 'b', 'pop2'])
    run(name, name.startsWith('pop') ? { awaitsReply: () => true } : {})
  expect(await pass()).toEqual(['[pop1 pop2]', '[a b]'])
  expect([...requests.values()].map(({ program }) => program.awaitsReply?.())).toEqual([true, undefined])
})

it.each([
  ['an earlier', ['1', '2', '3'], { 'a b': ['1', '2'], c: ['3'] }],
  ['a later', [null, null, '3'], { 'a b': ['TIMEOUT not-done'], c: ['3'] }],
])(
  'after a deadline, the pops of an ended connection are skipped, and the reply of %s attempt fits',
  async (_, replies, expected) => {
    const { ends, pass, run, answer, requests } = start()
    const open = new Set(['a b', 'c'])
    for (const names of open) run(names, { awaitsReply: () => open.has(names) })
    await pass()
    const { key, awaitsReply, laterBody } = requests.get('[a >b c]').program
    open.delete('a b')
    expect([awaitsReply(), shown({ key, body: laterBody() })]).toEqual([true, '[-a ->b c]'])
    open.clear()
    expect(awaitsReply()).toBe(false)
    expect(await answer('[a >b c]', replies)).toEqual([])
    expect(ends).toEqual(expected)
  },
)

it('a bundle ends before 512 programs or 1 MiB, and never inside a call', async () => {
  const { pass, run } = start()
  for (let at = 1; at < bundleLimits.programs; at += 1) run('n')
  for (const names of ['a b', 'c', 'd']) run(names, { body: new Uint8Array(300_000) })
  const [first, ...others] = await pass()
  expect([first.split(' ').length, ...others]).toEqual([bundleLimits.programs - 1, '[a >b c]', 'd'])
})

it('the reads of a turn share a request, and each gets its own values or the error', async () => {
  const { pass, read, requests } = start()
  const reads = Promise.all([read('a'), read('b c')])
  expect(await pass()).toEqual(['read a b c'])
  requests.get('read a b c').resolve([null, REFUSED, value(1)])
  expect(await reads).toEqual([[null], [REFUSED, value(1)]])
  const failing = Promise.allSettled([read('d'), read('e')])
  await pass()
  const reason = new Error('no leader')
  requests.get('read d e').reject(reason)
  expect((await failing).map((one) => one.reason)).toEqual([reason, reason])
})

it.each([
  ['large values', value(524_000)],
  ['a refusal', REFUSED],
])('after %s, requests have fewer keys but split no call, and grow again', async (_, answer) => {
  const { batcher, pass, read, requests } = start()
  const round = async (calls: string[], each: unknown): Promise<string[]> => {
    for (const names of calls) void read(names)
    const sent = await pass()
    for (const name of sent)
      requests.get(name).resolve(
        name
          .split(' ')
          .slice(1)
          .map(() => each),
      )
    await pass()
    return sent
  }
  await round(['a b c d', 'e f g h'], answer)
  expect(await round(['a', 'b', 'c d e', 'f'], null)).toEqual(['read a b', 'read c d e', 'read f'])
  expect(batcher.readKeysMax).toBe(16)
})

it('a write that the leader does not come to for 5 s fails as not done', async () => {
  const { ends, pass, run, answer } = start()
  for (const name of ['a', 'b', 'c', 'd']) run(name)
  await pass()
  expect(await answer('[a b c d]', ['1'])).toEqual(['[b c d]'])
  await pass(5_000)
  expect(await answer('[b c d]', ['2'])).toEqual([])
  expect(ends).toEqual({ a: ['1'], b: ['2'], c: ['TIMEOUT not-done'], d: ['TIMEOUT not-done'] })
})

it('the reads that the leader has not come to leave at once, in bundles of the size that it served', async () => {
  const { pass, run, answer } = start()
  for (const name of ['a', 'b', 'c', 'd', 'e']) run(name, { isReadOnly: true })
  await pass()
  expect(await answer('[a b c d e]', ['1', '2'])).toEqual(['[c d]', 'e'])
})

it('128 calls do not wait for the previous batch', async () => {
  const { pass, read } = start()
  void read('stuck')
  await pass()
  for (let at = 0; at < 127; at += 1) void read('a')
  expect(await pass()).toEqual([])
  void read('a')
  expect(await pass()).toHaveLength(1)
})

/** For half a second, each of 20 clients reads again within 1 ms of its reply. The thread is always busy. */
function startLoops(flightMs: number, startsApartMs: number) {
  const time = new VirtualTime()
  const sizes: number[] = []
  const sleep = (ms: number) => new Promise((resolve) => time.timers.after(ms, resolve))
  const readRaw = async (keys) => {
    sizes.push(keys.length)
    await sleep(flightMs)
    return keys.map(() => null)
  }
  const batcher = new Batcher(
    { shardOf: () => 1, readRaw },
    { timers: time.timers, now: () => time.nowMs, idleMs: () => 0 },
  )
  for (let client = 1; client <= 20; client += 1)
    void (async () => {
      await sleep(client * startsApartMs)
      while (time.nowMs < 500) await sleep(client / 20).then(() => batcher.read([bytes('k')]))
    })()
  return { time, sizes }
}

it('on a busy thread, two groups of clients that take turns become one batch, which leaves with its last call', async () => {
  const { time, sizes } = startLoops(2, 0)
  await time.run(50)
  expect(Math.max(...sizes)).toBeLessThan(20)
  await time.run(150)
  sizes.length = 0
  await time.run(300)
  // A round takes 1 ms for the calls, and 2 ms for the batch.
  expect([new Set(sizes), Math.round(sizes.length / 10)]).toEqual([new Set([20]), 10])
  await time.run(10)
})

it('new programs are ordered by slot and key, behind those that the leader has not come to', async () => {
  const { run, pass, answer } = start()
  for (const name of ['{a}1', '{b}1', '{a}2', '{a}1', '{b}2']) run(name)
  expect(await pass()).toEqual(['[{a}1 {a}1 {a}2 {b}1 {b}2]'])
  run('{a}3')
  expect(await answer('[{a}1 {a}1 {a}2 {b}1 {b}2]', ['1', '2'])).toEqual(['[{a}2 {b}1 {b}2 {a}3]'])
})

it('on a busy thread, clients become one batch even if batches take longer than a call may wait for one', async () => {
  const { time, sizes } = startLoops(1.8 * WAIT_MS_MAX, 0.45)
  await time.run(100)
  expect(Math.max(...sizes)).toBeLessThan(20)
  await time.run(400)
  expect(sizes.slice(-5)).toEqual([20, 20, 20, 20, 20])
  await time.run(20)
})
