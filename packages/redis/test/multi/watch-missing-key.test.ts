// A client that is alone on a missing key never aborts its own transaction, and still sees every change by others (decision 34).
import { expect, it, vi } from 'vitest'
import { type NodePort, startNodes } from '../support/node-ports.ts'

const { cluster, open } = await startNodes(['n1'])

let keys = 0
const newKey = (): string => `key${(keys += 1)}`

/** Resolves with whether a transaction that writes the key commits. It starts late enough for any deletion in flight to arrive first. */
async function commits({ ask }: NodePort, key: string): Promise<boolean> {
  await cluster.time.run(500)
  const [, , reply] = await ask('MULTI', `SET ${key} mine`, 'EXEC')
  return reply === '*1'
}

const endings: readonly (readonly [name: string, commands: (key: string) => string[]])[] = [
  ['UNWATCH', () => ['UNWATCH']],
  ['DISCARD', () => ['MULTI', 'DISCARD']],
  ['an empty EXEC', () => ['MULTI', 'EXEC']],
  ['an EXEC that only reads', (key) => ['MULTI', `GET ${key}`, 'EXEC']],
  ['an EXEC that deletes the key', (key) => ['MULTI', `DEL ${key}`, 'EXEC']],
  ['an EXEC with a refused command', () => ['MULTI', 'GET', 'EXEC']],
  ['an EXEC with UNWATCH', () => ['MULTI', 'UNWATCH', 'EXEC']],
  ['a null EXEC', (key) => [`SET ${key} 1`, `DEL ${key}`, 'MULTI', 'EXEC']],
  ['RESET', () => ['RESET']],
]

it.each(endings)('a connection that watches a missing key again after %s commits', async (_, end) => {
  const [port, key] = [await open(), newKey()]
  await port.ask(`WATCH ${key}`, ...end(key), `WATCH ${key}`, `WATCH ${key}`)
  expect(await commits(port, key)).toBe(true)
})

it.each(endings)('after %s, the next connection of a pool commits, also at another port', async (_, end) => {
  const [first, next, key] = [await open(), await open(), newKey()]
  // A slow deletion would arrive after the next WATCH, unless the reply waits for it.
  const del = first.cache.del.bind(first.cache)
  first.cache.del = async (...args) => {
    await new Promise<void>((resolve) => void cluster.time.timers.after(200, resolve))
    return del(...args)
  }
  await first.ask(`WATCH ${key}`, ...end(key))
  await next.ask(`WATCH ${key}`)
  expect(await commits(next, key)).toBe(true)
})

it.each([
  ['SET KEY 1', false],
  ['HSET KEY field 1', false],
  ['INCR KEY', false],
  ['SET KEY 1 XX', true],
  ['ZADD KEY XX 1 member', true],
  ['LTRIM KEY 0 1', true],
  ['SET {KEY}other 1', true],
])('after a transaction with %s, EXEC looks for its placeholder: %s', async (command, looks) => {
  const [port, key] = [await open(), newKey()]
  await port.ask(`WATCH ${key}`)
  const [read, del] = [vi.spyOn(port.cache, 'getEntry'), vi.spyOn(port.cache, 'del')]
  const [, , reply] = await port.ask('MULTI', command.replace('KEY', key), 'EXEC')
  expect(reply).toBe('*1')
  expect([read.mock.calls.length, del.mock.calls.length]).toEqual(looks ? [1, 1] : [0, 0])
})

it('a client that reconnects commits although the placeholder of its old connection is about to expire', async () => {
  const [old, port, key] = [await open(), await open(), newKey()]
  await old.ask(`WATCH ${key}`)
  old.socket.destroy()
  await cluster.time.run(59_700)
  await port.ask(`WATCH ${key}`)
  expect(await commits(port, key)).toBe(true)
})

it('a second watcher of a missing key does not abort the first', async () => {
  const [first, second, key] = [await open(), await open(), newKey()]
  await first.ask(`WATCH ${key}`)
  await second.ask(`WATCH ${key}`, 'UNWATCH', `WATCH ${key}`)
  expect([await commits(first, key), await commits(second, key)]).toEqual([true, false])
})

it("the end of a failed watch leaves another client's placeholder alone", async () => {
  const [first, second, key] = [await open(), await open(), newKey()]
  await first.ask(`WATCH ${key}`)
  await second.ask(`DEL ${key}`, `WATCH ${key}`)
  await first.ask('UNWATCH')
  expect(await commits(second, key)).toBe(true)
})

it.each([
  ['as it was', () => []],
  ["after another client's EXPIRE has extended it", (key: string) => [`EXPIRE ${key} 1000000`]],
])('UNWATCH has deleted the placeholder when it replies: %s', async (_, change) => {
  const [port, other, key] = [await open(), await open(), newKey()]
  await port.ask(`WATCH ${key}`)
  await other.ask(...change(key))
  await port.ask('UNWATCH')
  expect(await cluster.wait(port.cache.set(key, 1, { ifAbsent: true }))).toMatchObject({ applied: true })
})

it.each(endings)(
  'a new watch after %s sees that another client created and deleted the key',
  async (_, end) => {
    const [port, other, key] = [await open(), await open(), newKey()]
    await port.ask(`WATCH ${key}`, ...end(key), `WATCH ${key}`)
    await other.ask(`SET ${key} theirs`, `DEL ${key}`)
    await port.ask(`WATCH ${key}`)
    expect(await commits(port, key)).toBe(false)
  },
)

it.each([
  ['DEL K', ':0'],
  ['UNLINK K {K}2', ':0'],
  ['GETDEL K', '$-1'],
  ['DELEX K', ':0'],
  ['EXPIRE K 100', ':0'],
  ['PEXPIREAT K 1', ':0'],
  ['EXPIRE K soon', '-ERR value is not an integer or out of range'],
])("a client's own %s of a missing key does not end its watch", async (command, reply) => {
  for (const database of [0, 16]) {
    const [port, key] = [await open({ database }), newKey()]
    const own = command.replaceAll(/\bK\b/g, key)
    expect(await port.ask(`WATCH ${key} {${key}}2`, own)).toEqual(['+OK', reply])
    expect(await commits(port, key)).toBe(true)
  }
})

it.each([
  ['created', ['SET K theirs'], ':1'],
  ['created and deleted', ['SET K theirs', 'DEL K'], ':0'],
])("a client's own DEL does not hide that another client has %s the key", async (_, commands, reply) => {
  const [port, other, key] = [await open(), await open(), newKey()]
  await port.ask(`WATCH ${key}`)
  await other.ask(...commands.map((command) => command.replace('K', key)))
  expect(await port.ask(`DEL ${key}`, `GET ${key}`)).toEqual([reply, '$-1'])
  expect(await commits(port, key)).toBe(false)
})

it("a client's own DEL of a watched key follows its SET, and deletes the other keys too", async () => {
  const [port, key, other] = [await open({ port: 'plain' }), newKey(), newKey()]
  await port.ask(`SET ${other} 1`, `WATCH ${key}`)
  expect(await port.ask(`DEL ${key} ${other}`, 'UNWATCH', `WATCH ${key}`)).toEqual([':1', '+OK', '+OK'])
  expect(await port.ask(`SET ${key} 1`, `DEL ${key}`)).toEqual(['+OK', ':1'])
})

it('WATCH leaves the placeholder of a running getOrSet alone', async () => {
  const [port, key] = [await open(), newKey()]
  const loaded = new Promise<string>(
    (resolve) => void cluster.time.timers.after(800, () => resolve('loaded')),
  )
  const loading = port.cache.getOrSet(key, () => loaded, { timeout: 5_000 })
  await cluster.time.run(200)
  await port.ask(`WATCH ${key}`, 'UNWATCH')
  await cluster.wait(loading)
  expect(await port.ask(`GET ${key}`)).toEqual(['loaded'])
})
