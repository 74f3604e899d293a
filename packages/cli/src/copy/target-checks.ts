// Finds the commands and the memory that the target lacks, and the commands that may fail there. It also compares the clocks.
import { humanBytes, humanDuration } from '@quorate/inspection'
import { HintedError } from '../exit-code.ts'
import type { Database } from './database.ts'
import { listOf, nullForKeyError } from './resp.ts'
import { numberIn } from './server-info.ts'

export interface UsedCommand {
  /** A subcommand follows a bar, as in `client|tracking`. */
  readonly name: string
  /** The calls since the source started, or since its statistics were reset. */
  readonly calls: number
}

/** Commands of replicas, operators and monitors, and those that move slots. An application does not need them. */
const administrative = new Set(
  `acl asking bgrewriteaof bgsave cluster command commandlog config debug failover lastsave latency lolwut memory migrate module monitor
  psync replconf replicaof restore-asking save shutdown slaveof slowlog sync trimslots`.split(/\s+/),
)
/** Client libraries send the first when they connect, and ignore an error. An earlier copy or check has sent the others. */
const optional = new Set(['client|setinfo', 'fieldttl', 'function|list', 'hpexpiretime', 'hpttl'])
/** The usual commands that need all their keys in one slot. */
const MULTI_KEY = /^(?:eval|rename|b?rpoplpush|b?lmove|smove|watch|[sz](?:union|inter|diff))/
const PREFIX = 'cmdstat_'
/** Quorate counts about this much for each key, besides its name and data. */
const KEY_OVERHEAD_BYTES = 100
const CLOCK_SKEW_MS_MAX = 3_000

/** Deadlines are absolute, so a target with another time would drop keys early, or keep them too long. */
export function checkClocks(source: Database, target: Database): void {
  // The deadlines of a source that does not tell its time are on the clock of this machine.
  const skews = [...source.clockLeadsMs, ...(source.hidesClock ? [0] : [])].flatMap((one) =>
    target.clockLeadsMs.map((other) => other - one),
  )
  const skew = skews.find((ms) => Math.abs(ms) > CLOCK_SKEW_MS_MAX)
  if (skew === undefined) return
  throw new HintedError(
    `the target's clock is ${humanDuration(Math.abs(skew))} ${skew > 0 ? 'ahead of' : 'behind'} ${source.hidesClock ? "this machine's" : "the source's"}, so keys would expire at the wrong time`,
    'synchronize the two clocks, such as with NTP, and run the command again',
  )
}

/**
 * Resolves with the commands of applications in the source's statistics, most used first, or with null without statistics. If the source is
 * Quorate, the statistics are only those of the node in the URL.
 */
export async function usedCommands(source: Database): Promise<UsedCommand[] | null> {
  const infos = (await source.info('commandstats').catch(nullForKeyError)) ?? []
  const calls = new Map<string, number>()
  for (const [field, value] of infos.flatMap((info) => [...info])) {
    const name = field.slice(PREFIX.length)
    if (field.startsWith(PREFIX)) calls.set(name, (calls.get(name) ?? 0) + (numberIn(value, 'calls') ?? 0))
  }
  if (calls.size === 0) return null
  return [...calls]
    .map(([name, count]) => ({ name, calls: count }))
    .filter(
      (one) => one.calls > 0 && !optional.has(one.name) && !administrative.has(one.name.replace(/\|.*/, '')),
    )
    .toSorted((one, other) => other.calls - one.calls)
}

/** Resolves with null if the target does not describe its commands. */
export async function missingCommands(
  used: readonly UsedCommand[],
  target: Database,
): Promise<UsedCommand[] | null> {
  if (used.length === 0) return []
  const reply = await target
    .nodeOf('')
    .send(['COMMAND', 'INFO', ...used.map(({ name }) => name)])
    .catch(nullForKeyError)
  return reply === null ? null : used.filter((_, at) => listOf(reply)[at] === null)
}

/** Returns true if commands that work at the source may fail with CROSSSLOT in this database of the target. */
export function mayCrossSlots(used: readonly UsedCommand[], source: Database, target: Database): boolean {
  return !source.isSharded && target.isSharded && used.some(({ name }) => MULTI_KEY.test(name))
}

export const bytesNeeded = (keys: number, bytes: number): number => bytes + keys * KEY_OVERHEAD_BYTES

export const tellsMemory = ({ infos }: Database): boolean =>
  infos.every((info) => info.has('maxmemory') && info.has('used_memory'))

/** Describes the lack of memory if the target has a limit and the keys exceed it. */
export function lackOfMemory(target: Database, needed: number): string | null {
  const sum = (name: string): number =>
    target.infos.reduce((all, info) => all + Number(info.get(name) ?? 0), 0)
  const free = Math.max(0, sum('maxmemory') - sum('used_memory'))
  if (sum('maxmemory') === 0 || needed <= free) return null
  return `the keys need at least ${humanBytes(needed)}, and the target has ${humanBytes(free)} free`
}

/** Each database of Quorate's plain port has a quota of its own. All other databases of a server share one limit. */
export const hasQuota = (target: Database): boolean => target.isQuorate && !target.isSharded

/** Describes the lack of memory if the keys exceed the quota of a database that has one. */
export function lackOfQuota(target: Database, needed: number): string | null {
  const quota = Number(target.field('database_maxmemory'))
  if (quota === 0 || needed <= quota) return null
  return `database ${target.number} needs at least ${humanBytes(needed)}, and may take ${humanBytes(quota)}: half of --max-bytes`
}

/** Returns null if the target does not tell. */
export function evictsAnyKey(target: Database): boolean | null {
  const [limit, policy] = [target.field('maxmemory'), target.field('maxmemory_policy')]
  if (limit === '0') return false
  return policy === '' ? null : policy.startsWith('allkeys')
}

/** Unlike `evictsAnyKey`, this also holds for a policy that evicts only keys with a deadline. */
export const mayEvict = (target: Database): boolean =>
  target.field('maxmemory') !== '0' && target.field('maxmemory_policy') !== 'noeviction'

/** If INFO does not count the functions, it asks for their list. */
export async function hasFunctions(source: Database): Promise<boolean> {
  const count = source.field('number_of_functions')
  if (count !== '' || source.isQuorate) return Number(count) > 0
  const libraries = await source.nodeOf('').send(['FUNCTION', 'LIST']).catch(nullForKeyError)
  return Array.isArray(libraries) && libraries.length > 0
}
