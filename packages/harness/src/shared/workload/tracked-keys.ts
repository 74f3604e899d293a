// The keys of the workload `tracking`, and the commands that read and change them.
import type { SeededRandom } from '../seeded-random.ts'
import { type Argv, HOT_TAGS } from './program-calls.ts'
import type { Tenant } from './tenant.ts'

export const PREFIXES = ['one:', 'two:'] as const
export const TTL_MS_MAX = 500

/** Keys fall out of use, because each further write would make up for a lost invalidation. */
const NEW_KEY_MS = 120
const KEYS_IN_USE = 10
const KINDS = ['string', 'list', 'string', 'hash', 'string', 'zset', 'counter'] as const

export interface TrackedKey {
  /** No two databases share a name, because invalidations do not say which database they mean. */
  readonly name: string
  readonly database: number
  readonly kind: (typeof KINDS)[number]
}

export interface Write {
  readonly argv: Argv
  /** False if the command may leave the key as it is. */
  readonly isCertain: boolean
}

/** Returns the only database that the workload flushes, a neighbour of the tenant's. It is never 0, which has the keys of other workloads. */
export const flushedDatabaseOf = ({ database }: Tenant): number =>
  database % 2 === 0 || database === 1 ? database + 1 : database - 1

export const isTrackedKey = (stored: string): boolean => /(one|two):.*tracked-/.test(stored)

/** Two thirds of the keys are in the slots that the faults move most often. */
export function pickKey(random: SeededRandom, nowMs: number, database: number): TrackedKey {
  const number = Math.floor(nowMs / NEW_KEY_MS) + random.below(KEYS_IN_USE)
  const tag = HOT_TAGS[number % 3]
  const name = `${PREFIXES[number % 2]}${tag === undefined ? '' : `{${tag}}`}tracked-${database}-${number}`
  return { name, database, kind: KINDS[number % KINDS.length] ?? 'string' }
}

/** Returns a key that `pickKey` never picks. `value` must be unique in the run. */
export function freshKey(tag: string, prefix: string, value: string, database: number): TrackedKey {
  return { name: `${prefix}{${tag}}tracked-${database}-${value}`, database, kind: 'string' }
}

/** Returns a read of the whole value, whose reply `valueOf` makes equal in RESP2 and RESP3. */
export function readOf({ name, kind }: TrackedKey): Argv {
  if (kind === 'list') return ['LRANGE', name, 0, -1]
  if (kind === 'zset') return ['ZRANGE', name, 0, -1]
  return [kind === 'hash' ? 'HVALS' : 'GET', name]
}

export const valueOf = (reply: string): string => (reply === '_' ? 'nil' : reply)

/** `value` must be unique in the run. */
export function pickWrite(random: SeededRandom, { name, kind }: TrackedKey, value: string): Write {
  const ttlMs = random.wholeBetween(20, TTL_MS_MAX)
  if (random.chance(0.25))
    return {
      argv: random.pick<Argv>([
        ['DEL', name],
        ['PEXPIRE', name, ttlMs],
      ]),
      isCertain: false,
    }
  const choices: Record<TrackedKey['kind'], Argv[]> = {
    string: [
      ['SET', name, value],
      ['SET', name, value, 'PX', ttlMs],
      ['APPEND', name, value],
    ],
    list: [['RPUSH', name, value]],
    hash: [['HSET', name, 'field', value]],
    zset: [['ZADD', name, 0, value]],
    counter: [['INCR', name]],
  }
  return { argv: random.pick(choices[kind]), isCertain: true }
}

/** Returns a script that runs the command. */
export const scriptOf = ([command = '', key = '', ...args]: Argv, name: 'EVAL' | 'EVAL_RO'): Argv => [
  name,
  `return redis.call('${command}', KEYS[1], unpack(ARGV))`,
  1,
  key,
  ...args,
]
