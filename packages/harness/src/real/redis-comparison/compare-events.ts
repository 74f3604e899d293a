// Sends the same generated programs to redis-server and to Quorate, as pipelines of commands, transactions and scripts, and compares the
// keyspace notifications with their order.
import { SeededRandom } from '../../shared/seeded-random.ts'
import type { RespClient } from '../../shared/store/resp-client.ts'
import { CommandGenerator } from './collection-commands.ts'
import { type ComparedConnections, pipeline, type Words } from './compared-connections.ts'

const PIPELINES = 50
const CLASSES = ['An', 'An', 'An', 'g$', 'lshzt', 'gn']

/** The writes beside those of `CommandGenerator`. `k`, `p` and `f` are keys, `n` is a small number, and `t` a time to live. */
const templates = `
SET k n; SET k n NX; SET k n XX GET; SET k n EX t; SET k n KEEPTTL; SET k n EXAT 1; SETNX k n; SETEX k t n; GETSET k n; GETDEL k
MSET k n k n; MSETNX k n; MSETNX k n k n; APPEND k n; SETRANGE k n n; INCR k; DECRBY k n; INCRBYFLOAT k 0.5; GETEX k EX t; GETEX k PERSIST
GETEX k EXAT 1; EXPIRE k t; EXPIRE k t NX; EXPIRE k -1; PERSIST k; DEL k; UNLINK k k; RENAME k k; RENAMENX k k; COPY k k; COPY k k REPLACE
SETBIT k n 0; SETBIT k n 1; BITFIELD k SET u2 n n; BITFIELD k OVERFLOW FAIL INCRBY u2 n n GET u2 0; BITOP AND k k k
PFADD p n; PFADD p; PFMERGE p p; DEL p
HSET f n n n n; HSET f n n; HEXPIRE f t FIELDS 2 n n; HEXPIRE f t NX FIELDS 1 n; HEXPIRE f 0 FIELDS 2 n n; HPERSIST f FIELDS 2 n n
HSETEX f EX t FIELDS 1 n n; HSETEX f FNX FIELDS 1 n n; HSETEX f EXAT 1 FIELDS 1 n n; HGETEX f EX t FIELDS 1 n; HGETEX f PERSIST FIELDS 1 n
HGETEX f EXAT 1 FIELDS 1 n; HGETDEL f FIELDS 2 n n; EXPIRE f t; PERSIST f`
  .trim()
  .split(/\n|; /)

class ProgramGenerator {
  readonly commands: CommandGenerator
  readonly #keyPrefix: string
  /** A native write has no `expire` if it leaves the deadline as it is, so no time to live occurs twice. */
  #seconds = 9_000

  constructor(seed: number, keyPrefix: string) {
    this.commands = new CommandGenerator(new SeededRandom(seed, 'events'), keyPrefix)
    this.#keyPrefix = keyPrefix
  }

  /** Returns the commands of a pipeline. */
  next(): Words[] {
    return this.#times([1, 3, 12], () => {
      const commands = this.#times([1, 2, 6], () => this.#command())
      // A blocking command would wait if it were sent alone.
      const mayBlock = commands.some(([name = '', ...args]) => /^B[LRZ]/.test(name) || args.includes('BLOCK'))
      const way = mayBlock ? 'multi' : this.commands.pick(['alone', 'alone', 'multi', 'script'])
      if (way === 'alone') return commands
      if (way === 'multi') return [['MULTI'], ...commands, ['EXEC']]
      let at = 0
      const calls = commands.map(({ length }) => `redis.pcall(unpack(ARGV, ${at + 1}, ${(at += length)}))`)
      return [['EVAL', calls.join(' '), '0', ...commands.flat()]]
    })
  }

  #times<Item>(counts: readonly number[], make: () => Item[]): Item[] {
    return Array.from({ length: this.commands.pick(counts) }, make).flat()
  }

  /** Returns a command, which may be repeated. */
  #command(): (readonly string[])[] {
    if (this.commands.pick([true, false, false])) return [this.#fromTemplate()]
    const { words, isGarbled } = this.commands.next()
    if (isGarbled) return this.#command()
    const [name = ''] = words
    if (name === 'EXPIRE') return [words.with(2, this.#ttl())]
    // Neighbouring additions share a pass.
    if (/^(?:[SZ]ADD|HSET|[LR]PUSH)$/.test(name)) return this.#times([1, 3], () => [words])
    return [words]
  }

  #fromTemplate(): string[] {
    const { commands } = this
    return commands
      .pick(templates)
      .split(' ')
      .map((word) => {
        if (/^[kpf]$/.test(word)) return `${this.#keyPrefix}${word}${commands.pick([0, 1, 2])}`
        if (word === 'n') return commands.pick(['0', '1', '3', '9'])
        return word === 't' ? this.#ttl() : word
      })
  }

  #ttl(): string {
    return String((this.#seconds += 60))
  }
}

/** Runs the commands, and resolves with their notifications. The numbers of the two databases differ, and are left out. */
async function notificationsOf(
  client: RespClient,
  subscriber: RespClient,
  commands: readonly Words[],
  lastKey: string,
): Promise<string[]> {
  // Each choice of classes has an event for one of these commands, and one that has the key as its payload ends the wait.
  await pipeline(client, [...commands, ['SADD', lastKey, '1'], ['DEL', lastKey]])
  const heard: string[] = []
  for (;;) {
    const message = await subscriber.next()
    if (message.endsWith(`"${lastKey}"]`)) return heard
    if (!message.includes('marker')) heard.push(message.replace(/^.*"__(key\w+)@\d+__/, '"$1'))
  }
}

/** Runs one round on empty databases. Resolves with the first difference, or with null. */
export async function compareEvents(seed: number, connections: ComparedConnections): Promise<string | null> {
  const { redis, quorate, operator, keyPrefix, openSubscribers } = connections
  const generator = new ProgramGenerator(seed, keyPrefix)
  const letters = `KE${generator.commands.pick(CLASSES)}`
  const configure = (setting: string): Promise<unknown> =>
    Promise.all(
      [redis, operator].map((one) => pipeline(one, [['CONFIG', 'SET', 'notify-keyspace-events', setting]])),
    )
  const [ofRedis, ofQuorate] = await openSubscribers()
  try {
    await configure(letters)
    for (const subscriber of [ofRedis, ofQuorate]) await pipeline(subscriber, [['PSUBSCRIBE', '__key*']])
    for (let number = 0; number < PIPELINES; number += 1) {
      const [commands, lastKey] = [generator.next(), `${keyPrefix}marker${number}`]
      const [expected, actual] = await Promise.all([
        notificationsOf(redis, ofRedis, commands, lastKey),
        notificationsOf(quorate, ofQuorate, commands, lastKey),
      ])
      if (expected.join() === actual.join()) continue
      const at = Math.max(0, [...expected, ''].findIndex((one, index) => one !== actual[index]) - 2)
      return [
        `the events ${letters} of pipeline ${number}, from message ${at} on`,
        ...commands.map((words) =>
          JSON.stringify(words)
            .replaceAll(/p{40,}/g, 'p…')
            .slice(0, 400),
        ),
        `Redis:   ${expected.slice(at, at + 8).join(' ')}`,
        `Quorate: ${actual.slice(at, at + 8).join(' ')}`,
      ].join('\n  ')
    }
    return null
  } finally {
    await configure('')
  }
}
