// The evictable collections of the workload `queues`. They end in every way that leaves pages to the garbage collector. A collection of
// length n holds the numbers 1 to n, so a read shows a page that was freed too early.
import type { Violation } from '../check/violation.ts'
import { type Argv, callProgram, evalOf, HOT_TAGS, runNatively, stringsIn } from './program-calls.ts'
import type { Worker } from './worker.ts'

export const DISPOSABLE_PREFIXES: readonly string[] = HOT_TAGS.map((tag) => `{${tag}}collection-`)
const KEYS_BY_SLOT = DISPOSABLE_PREFIXES.map((prefix) => [0, 1, 2, 3].map((number) => `${prefix}${number}`))
const KEYS = KEYS_BY_SLOT.flat()
const PADDING = '.'.repeat(30)

/** Adds ARGV[2] members. If the key holds no collection, it gets one of the type ARGV[1]. */
const GROW = `local kind = redis.call('TYPE', KEYS[1]).ok
  if kind == 'string' or kind == 'none' then redis.call('DEL', KEYS[1]) kind = ARGV[1] end
  local length = redis.call(({ list = 'LLEN', set = 'SCARD', hash = 'HLEN' })[kind], KEYS[1])
  for number = length + 1, length + ARGV[2] do
    if kind == 'hash' then redis.call('HSET', KEYS[1], number, number .. '${PADDING}')
    else redis.call(kind == 'list' and 'RPUSH' or 'SADD', KEYS[1], number .. '${PADDING}') end
  end
  return length`

const READ = `local kind = redis.call('TYPE', KEYS[1]).ok
  if kind == 'list' then return redis.call('LRANGE', KEYS[1], 0, -1) end
  if kind == 'string' or kind == 'none' then return {} end
  return redis.call(kind == 'set' and 'SMEMBERS' or 'HVALS', KEYS[1])`

const RENAME = `return redis.call('EXISTS', KEYS[1]) == 1 and redis.call('RENAME', KEYS[1], KEYS[2])`

export const isDisposableKey = (stored: string): boolean => KEYS.some((key) => stored.endsWith(key))

export class DisposableCollections {
  readonly violations: Violation[] = []
  /** The number of reads that found a collection. */
  verified = 0

  step(worker: Worker): Promise<unknown> {
    const { random } = worker
    const keys = random.pick(KEYS_BY_SLOT)
    const key = random.pick(keys)
    const write = (command: Argv): Promise<unknown> =>
      callProgram(worker, { f: 'set', key }, { commands: [command] })
    if (random.chance(0.5))
      return write(evalOf(GROW, [key], [random.pick(['list', 'set', 'hash']), 1 + random.below(16)]))
    if (random.chance(0.5)) return this.#verify(worker, key)
    const ttl = 1 + random.below(300)
    return random.pick([
      () => runNatively(worker, { f: 'del', key }),
      () => runNatively(worker, { f: 'set', key, argument: 1 }),
      () => runNatively(worker, { f: 'touch', key, ttl }),
      () => write(['DEL', key]),
      () => write(['SET', key, 1]),
      () => write(['PEXPIRE', key, ttl]),
      () => write(evalOf(RENAME, [key, random.pick(keys)])),
    ])()
  }

  async clear(worker: Worker): Promise<void> {
    await Promise.all(KEYS.map((key) => runNatively(worker, { f: 'del', key })))
  }

  async #verify(worker: Worker, key: string): Promise<void> {
    const { operation, reply } = await callProgram(
      worker,
      { f: 'get', key },
      { commands: [evalOf(READ, [key])], isReadOnly: true },
    )
    const members = stringsIn(reply ?? [])
    if (members.length > 0) this.verified += 1
    if (members.every((_, at) => members.includes(`${at + 1}${PADDING}`))) return
    const message = `${key} has the members ${members.join().replaceAll(PADDING, '')}`
    this.violations.push({ checker: 'queues', message, operations: [operation] })
  }
}
