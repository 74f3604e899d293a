// Tracking of very many keys, and of very large changes (docs/correctness.md, rule 45).
import type { RawClient } from '@quorate/protocol'
import { TurnBudget } from '@quorate/runtime'
import { expect, it, vi } from 'vitest'
import { createSharedState } from '../../src/server/shared-state.ts'
import { startTrackingNodes } from '../support/tracking-ports.ts'

const { cluster, open, track } = await startTrackingNodes(['n1'])

const keysOf = (tag: string, count: number): string[] =>
  Array.from({ length: count }, (_, at) => `{${tag}}${at}`)

/** 70 of these keys are over 1 MiB, which makes a command large too, and needs several slices. */
const longKeysOf = (tag: string, count: number): string[] =>
  keysOf(tag, count).map((key) => key.padStart(16_384, '-'))

/** An inline command may not be this long. */
const commandOf = (words: readonly string[]): string =>
  [`*${words.length}`, ...words.flatMap((word) => [`$${word.length}`, word])].join('\r\n')

it('a read of 12,000 keys invalidates nothing, and each of its keys is tracked', async () => {
  const shared = createSharedState(undefined, { turnBudget: new TurnBudget(cluster.time.timers) })
  const [reader, writer] = [await track('', shared), await open()]
  await reader.ask('GET earlier')
  expect(await reader.ask(commandOf(['MGET', ...keysOf('a', 12_000)]))).not.toContain('>')
  expect([await reader.heard(), shared.nodeTracking.stats.keys]).toEqual(['', 12_001])
  await writer.ask('MSET {a}0 x {a}11999 x')
  expect(await reader.heard()).toBe('>{a}0 >{a}11999')
})

it.each(['change', 'gap'])('a %s during a large read is reported after its reply', async (event) => {
  const { cache } = await open()
  const raw = cache as unknown as RawClient
  const watchKeys = vi.spyOn(raw, 'watchKeys')
  const [reader, writer] = [await track('', { cache }), await open()]
  const run = raw.runProgram.bind(raw)
  let release: (() => void) | undefined
  const delay = new Promise<void>((resolve) => void (release = resolve))
  const read = vi
    .spyOn(raw, 'runProgram')
    .mockImplementation(async (program) => (await Promise.all([run(program), delay]))[0])
  const keys = longKeysOf(event, 70)
  reader.send([commandOf(['EXISTS', ...keys])])
  await vi.waitFor(async () => (await cluster.run(10), expect(read).toHaveBeenCalled()), { timeout: 20_000 })
  await cluster.run(100)
  if (event === 'gap') watchKeys.mock.results[0]?.value.lost()
  else await writer.ask(`SET ${keys[69]} x`)
  await cluster.run(100)
  release?.()
  const heard = `${await reader.ask()} ${await reader.heard()}`.replaceAll('>', '').trim().split(' ')
  expect(heard).toEqual([':0', ...(event === 'gap' ? keys : keys.slice(-1))])
})

it("the connection's own large write invalidates only those that it has read", async () => {
  const [port, keys] = [await track(), longKeysOf('c', 70)]
  await port.ask(`GET ${keys[7]}`, 'GET unchanged')
  expect(`${await port.ask(commandOf(['DEL', ...keys]))}${await port.heard()}`).toBe(`:0 >${keys[7]}`)
})

it("another client's transaction of 5 MB invalidates only its keys", async () => {
  const [reader, writer] = [await track(), await open()]
  await reader.ask('GET unchanged', 'GET {big}4')
  const writes = keysOf('big', 5).map((key) => commandOf(['SET', key, 'v'.repeat(1_000_000)]))
  // No worker thread runs in virtual time, so the transaction only touches the values. A watch gets them all the same.
  await writer.ask(...writes)
  await reader.heard()
  await reader.ask('STRLEN {big}4')
  expect(await writer.ask('MULTI', ...keysOf('big', 5).map((key) => `EXPIRE ${key} 1000`), 'EXEC')).toMatch(
    /(:1 ?){5}$/,
  )
  expect(await reader.heard()).toBe('>{big}4')
})

it('after a gap, the tracked keys are named in several messages, and the null comes last', async () => {
  const { cache } = await open()
  const watchKeys = vi.spyOn(cache as unknown as RawClient, 'watchKeys')
  const [reader, writer] = [await track('', { cache }), await open()]
  const keys = longKeysOf('d', 50)
  await reader.ask(commandOf(['EXISTS', ...keys]))
  watchKeys.mock.results[0]?.value.lost()
  const heard = await reader.heard()
  expect(heard.replaceAll('>', '').split(' ')).toEqual([...keys, '_'])
  expect(heard.match(/>-/g)?.length).toBeGreaterThan(1)
  await reader.ask(`GET ${keys[0]}`)
  await writer.ask(`MSET ${keys[0]} x ${keys[1]} x`)
  expect(await reader.heard()).toBe(`>${keys[0]}`)
})

it('a connection that changes its token gets all its keys by name, and then the null', async () => {
  const reader = await track()
  const keys = longKeysOf('e', 50)
  await reader.ask(commandOf(['EXISTS', ...keys]))
  const heard = `${await reader.ask('AUTH other')} ${await reader.heard()}`
  expect(
    heard
      .replaceAll(/>|\+OK/g, '')
      .trim()
      .split(/ +/),
  ).toEqual([...keys, '_'])
})

/** Returns a port with a watch for each of `count` prefixes, and a function that gives the watches from `from` up to `to` a gap. */
async function trackPrefixes(options: string, count: number) {
  const { cache } = await open()
  const watchKeys = vi.spyOn(cache as unknown as RawClient, 'watchKeys')
  const prefixes = Array.from({ length: count }, (_, at) => Buffer.from(`p${at}:`))
  const port = await track(options, { cache, readablePrefixes: () => prefixes })
  const lose = (from: number, to: number): void => {
    for (const { value } of watchKeys.mock.results.slice(from, to)) value.lost()
  }
  return { port, lose }
}

it("a gap in all of a token's watches costs two nulls, not one for each watch", async () => {
  const { port, lose } = await trackPrefixes('BCAST', 34)
  lose(0, 34)
  expect(await port.heard(1_000)).toBe('>_ >_')
})

it('a key that is read between two close gaps is invalidated', async () => {
  const { port, lose } = await trackPrefixes('', 2)
  for (const watch of [0, 1]) {
    await port.ask(`GET p${watch}:key`)
    lose(watch, watch + 1)
    await cluster.run(10)
  }
  expect(await port.heard(1_000)).toBe('>p1:key >_')
})
