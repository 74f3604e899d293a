// NOLOOP spares a change only if it is known to be the connection's own (docs/correctness.md, rule 45).
import type { RawClient } from '@quorate/protocol'
import { describe, expect, it, vi } from 'vitest'
import { startTrackingNodes } from '../support/tracking-ports.ts'

const { cluster, open, track } = await startTrackingNodes(['n1'], 2)

type Port = Awaited<ReturnType<typeof open>>

const RENEW = `EVAL "if redis.call('get', KEYS[1]) ~= 'me' then return 0 end return redis.call('pexpire', KEYS[1], 30000)" 1`

/** Holds back the result of the client's next call of this method, until the returned function is called. */
function delayNext(cache: unknown, method: 'writeInOrder' | 'runProgram'): () => void {
  const raw = cache as Record<typeof method, (...args: unknown[]) => Promise<unknown>>
  const call = raw[method].bind(raw)
  let release: (() => void) | undefined
  const delay = new Promise<void>((resolve) => void (release = resolve))
  vi.spyOn(raw, method).mockImplementationOnce(
    async (...args) => (await Promise.all([call(...args), delay]))[0],
  )
  return () => release?.()
}

it("the connection's SETs are spared between its GETs of the same key", async () => {
  const port = await track('NOLOOP BCAST')
  expect(await port.ask('SET turns 1', 'GET turns', 'SET turns 2', 'GET turns')).toBe('+OK 1 +OK 2')
  expect(await port.heard()).toBe('')
})

describe.each(['BCAST', 'OPTOUT'])('with %s', (mode) => {
  it.each([
    ['writeInOrder', 'SET late mine'],
    ['runProgram', `EVAL "return redis.call('set', KEYS[1], 'mine')" 1 late`],
  ] as const)(
    'another invalidation follows a reply that an invalidation has overtaken: %s',
    async (method, write) => {
      const [port, writer] = [await track(`NOLOOP ${mode}`), await open()]
      await port.ask('STRLEN late')
      const release = delayNext(port.cache, method)
      port.send([write])
      await cluster.run(50)
      await writer.ask('SET late theirs')
      await cluster.run(1_000)
      release()
      expect(await port.heard()).toMatch(/^>late \+OK( >late)+$/)
    },
  )

  it.each([0, 16])(
    "the connection's scripts, transactions and other commands are spared in database %i",
    async (database) => {
      const writer = await open({ database })
      await writer.ask('SET lock me', 'DEL {lock}h')
      const port = await track(`NOLOOP ${mode}`, { database })
      await port.ask('HLEN {lock}h')
      await port.heard()
      expect(await port.ask(`${RENEW} lock`)).toBe(':1')
      expect(await port.ask('HSET {lock}h f 1')).toBe(':1')
      expect(await port.ask('MULTI', 'HDEL {lock}h f', 'PERSIST lock', 'EXEC')).toMatch(/:1 :1$/)
      expect(await port.heard(1_000)).toBe('')
      await writer.ask('SET lock thief')
      expect(await port.heard()).toBe('>lock')
    },
  )
})

/** Sends two commands through one client, so that one batch of the leader runs both. Only the own command may contain `mine`. */
async function runInOneBatch(
  port: Port,
  own: string,
  foreign: string,
  order: 'before' | 'after',
): Promise<void> {
  const other = await open({ cache: port.cache })
  const raw = port.cache as unknown as RawClient
  const run = raw.runProgram.bind(raw)
  const waiting = new Map<boolean, () => void>()
  const spy = vi
    .spyOn(raw, 'runProgram')
    .mockImplementation(
      (program) =>
        new Promise((resolve) =>
          waiting.set(Buffer.from(program.body).includes('mine'), () => resolve(run(program))),
        ),
    )
  port.send([own])
  other.send([foreign])
  await cluster.until('both programs wait', () => waiting.size === 2)
  spy.mockRestore()
  for (const isOwn of order === 'before' ? [false, true] : [true, false]) waiting.get(isOwn)?.()
}

describe.each(['before', 'after'] as const)("another connection's change directly %s", (order) => {
  it('an HSET is reported, although the leader would merge the two', async () => {
    const port = await track('NOLOOP')
    await port.ask(`HSET ${order} old 1`, `HLEN ${order}`)
    await runInOneBatch(port, `HSET ${order} mine 1`, `HSET ${order} theirs 1`, order)
    expect(await port.heard()).toBe(`:1 >${order}`)
  })

  it('a script is reported, if the script declares the key and changes only another', async () => {
    const port = await track('NOLOOP')
    const key = `{${order}}read`
    const script = `EVAL "return redis.call('incr', KEYS[2])" 2 ${key} {${order}}mine`
    // A leader that lacks the script would run it only in a later batch.
    await port.ask(`APPEND ${key} x`, script)
    await runInOneBatch(port, script, `APPEND ${key} y`, order)
    expect(await port.heard()).toContain(`:2 >${key}`)
  })
})

it('a script that has run in another slot than that of its declared key is not spared', async () => {
  const port = await track('NOLOOP')
  await port.ask('GET declared')
  expect(await port.ask(`EVAL "return redis.call('incr', 'elsewhere')" 1 declared`)).toBe(':1 >declared')
})
