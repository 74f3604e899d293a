// Draws the commands of the workload `serial-order`. Most of them carry a number that no other command has, which ties a reply to its run.
import { shaOf } from '@quorate/redis-commands'
import type { LoggedCall, Words } from '../check/command-log.ts'
import { UNORDERED_ITEMS } from '../check/serial-order.ts'
import { DENIED_PREFIX } from '../check/single-commands.ts'
import type { SeededRandom } from '../seeded-random.ts'
import { HOT_TAGS } from './program-calls.ts'

const TAG = `{${HOT_TAGS[0]}}`
export const PREFIX: string = `serial:${TAG}`
const [STRING, COUNTER, HASH] = [`${PREFIX}string`, `${PREFIX}counter`, `${PREFIX}hash`]
const [SET, SORTED, LIST] = [`${PREFIX}set`, `${PREFIX}sorted`, `${PREFIX}list`]
const KEYS = [STRING, COUNTER, HASH, SET, SORTED, LIST]
const [BALLAST, SPARE] = [`${PREFIX}ballast`, `${PREFIX}spare`]
const BALLAST_PARTS = 10
/** The port transcodes a reply of 256 KiB or more. */
export const LONG_REPLY_BYTES = 270_000

const WRONG_TYPE_SHARE = 0.03
const TRANSACTION_SHARE = 0.08
const LONG_REPLY_SHARE = 0.01

const sources = {
  limiter: `local count = redis.call('INCR', KEYS[1])
    if count == 1 then redis.call('PEXPIRE', KEYS[1], 200) end
    return {count, redis.call('PTTL', KEYS[1])}`,
  failing: `redis.call('RPUSH', KEYS[1], ARGV[1]) redis.call('DEL', KEYS[2]) error('PLANNED')`,
  moving: `local element = redis.call('LPOP', KEYS[1])
    if element then redis.call('SADD', KEYS[2], element) end
    return {element, redis.call('PTTL', KEYS[2])}`,
  denied: `redis.call('SADD', KEYS[1], ARGV[1]) return redis.call('SET', '${DENIED_PREFIX}${TAG}', 1)`,
  // The double, the map and the null differ between the versions of the protocol.
  long: `local count = redis.call('SADD', KEYS[1], ARGV[1])
    return {{double = 1.5}, string.rep('x', ${LONG_REPLY_BYTES}), {map = {added = count}}, false}`,
}
export const scripts: readonly string[] = Object.values(sources)
const sourcesBySha = new Map(scripts.map((source) => [shaOf(Buffer.from(source)), source]))

/** Together they read all keys whole. */
export const reads: readonly Words[] = [
  ['GET', STRING],
  ['GET', COUNTER],
  ['HGETALL', HASH],
  ['SMEMBERS', SET],
  ['ZRANGE', SORTED, '0', '-1', 'WITHSCORES'],
  ['LRANGE', LIST, '0', '-1'],
  ['STRLEN', BALLAST],
]

/** Returns what a connection writes for the call. */
export function wireFormOf({ commands, isTransaction }: LoggedCall): Words[] {
  const sent = commands.map((words) =>
    words[0] === 'evalsha' ? ['EVAL', sourcesBySha.get(words[1] ?? '') ?? '', ...words.slice(2)] : words,
  )
  return isTransaction ? [['MULTI'], ...sent, ['EXEC']] : sent
}

export const single = (words: Words): LoggedCall => ({ commands: [words], isTransaction: false })

/** Each part of the ballast is half as large as the one before, so those that are admitted leave hardly any room in the database. */
export const fillingOf = (quotaBytes: number): Words[] => [
  ['SET', SPARE, 'x'],
  ...Array.from({ length: BALLAST_PARTS }, (_, at) => [
    'APPEND',
    BALLAST,
    '.'.repeat(quotaBytes >> (at + 1)),
  ]),
]

export class RandomCommands {
  readonly #random: SeededRandom
  #numbers = 0

  constructor(random: SeededRandom) {
    this.#random = random
  }

  /** Returns a source of calls for one burst. Some bursts mostly add to one key, and others also delete that key often. */
  forBurst(hasLimitedRights: boolean): () => LoggedCall {
    const random = this.#random
    const hot = random.pick(KEYS)
    const hotShare = random.pick([0, 0.6, 0.95])
    const deletionShare = random.pick([0, 0, 0.25])
    return () => {
      if (random.chance(hotShare))
        return single(random.chance(deletionShare) ? ['DEL', hot] : this.#addition(hot))
      if (random.chance(LONG_REPLY_SHARE)) return single(this.#script(sources.long, SET))
      if (hasLimitedRights && random.chance(0.05)) return single(this.#script(sources.denied, SET))
      if (!random.chance(TRANSACTION_SHARE)) return single(this.#any())
      const commands = random.shuffle([this.#any(), this.#any(), this.#addition(hot)])
      return { commands: commands.filter(([name = '']) => !UNORDERED_ITEMS.has(name)), isTransaction: true }
    }
  }

  anyAddition(): Words {
    return this.#addition(this.#random.pick(KEYS))
  }

  /** After `fillingOf`, the deletion frees less than the additions need. */
  additionsBehindDeletion(count: number): Words[] {
    const key = this.#random.pick([HASH, SET, LIST])
    return [['DEL', SPARE], ...Array.from({ length: count }, () => this.#addition(key))]
  }

  #any(): Words {
    const random = this.#random
    const key = random.pick(KEYS)
    return random.pick<() => Words>([
      () => this.#addition(key),
      () => this.#addition(key),
      () => this.#change(),
      () => random.pick(reads),
      () =>
        random.chance(0.5) ? ['DEL', key] : ['PEXPIRE', key, String(random.wholeOfAnyScale(1, 100_000))],
      () =>
        random.pick([
          this.#script(sources.limiter, COUNTER),
          this.#script(sources.failing, LIST, key),
          this.#script(sources.moving, LIST, SET),
        ]),
    ])()
  }

  #addition(key: string): Words {
    const random = this.#random
    const number = this.#number()
    const element = `e${number}`.padEnd(random.wholeOfAnyScale(1, 100), '.')
    const target = random.chance(WRONG_TYPE_SHARE) ? random.pick(KEYS) : key
    if (key === STRING) return [random.pick(['SET', 'APPEND']), target, element]
    if (key === COUNTER) return ['INCRBY', target, number]
    if (key === HASH) return ['HSET', target, `f${number}`, element]
    if (key === SET) return ['SADD', target, element]
    if (key === SORTED) return ['ZADD', target, number, `m${random.below(30)}`]
    return [random.pick(['LPUSH', 'RPUSH']), target, element]
  }

  #change(): Words {
    const random = this.#random
    const count = String(random.wholeOfAnyScale(1, 40))
    return random.pick([
      ['LPOP', LIST],
      ['RPOP', LIST, count],
      ['ZPOPMIN', SORTED, count],
      ['ZINCRBY', SORTED, `${this.#number()}.5`, `m${random.below(30)}`],
      ['HINCRBY', HASH, 'count', this.#number()],
      ['HDEL', HASH, 'count'],
      ['GETDEL', STRING],
    ])
  }

  #script(source: string, ...keys: string[]): Words {
    return ['evalsha', shaOf(Buffer.from(source)), String(keys.length), ...keys, `s${this.#number()}`]
  }

  #number(): string {
    return String((this.#numbers += 1))
  }
}
