// Chooses where a program runs, and what it shares with others (docs/internals/redis-port.md, "Routes"). It does no I/O.
//
// A write with very many arguments or values starts in the worker, unless it is a script or is probed. A read-only program that exceeds the
// leader's budget is routed by the work that it had done before its last command. With less than 5 ms, that one command is too large, and
// the program goes to the worker. Otherwise it may only read many strings, and tries the port first.
import { isLiftedWhenLarge, type LimitName } from '@quorate/redis-commands'
import { mapKeyOf, programLimits } from '@quorate/protocol'
import { isDivisible, onlyReads, type PortProgram, type PreparedCommand } from './prepare.ts'

export interface Route {
  /** `probe` and `leader` are the leader's main thread within `mainThreadBudget`, and `fallback` is that thread without the budget. */
  readonly place: 'port' | 'probe' | 'leader' | 'worker' | 'fallback'
  readonly reason: string
  readonly isReadOnly: boolean
  /** What the commands may share with those of other connections. */
  readonly shares: 'bundle' | 'nothing'
}

/** An attempt that has changed nothing. */
export type RefusedRoute = Route & { readonly limit: LimitName | null }

/** A write with more words would use up `mainThreadBudget` in vain. */
const WORDS_MAX = 20_005
/** A program can meet these limits in the worker alone, which needs memory of its own, and begins without rows. */
const WORKER_LIMITS = new Set(['script_memory', 'keys', 'fetches', 'written_bytes', 'collection_bytes'])

/** Returns the route of the next attempt, or null if none is left. */
export function routeOf(program: PortProgram): Route
export function routeOf(program: PortProgram, refusals: readonly RefusedRoute[]): Route | null
export function routeOf(program: PortProgram, refusals: readonly RefusedRoute[] = []): Route | null {
  const { key, commands } = program
  if (refusals.length === 0) {
    if (key === null) return to(program, 'port', 'it has no slot yet')
    if (!isDivisible(program) && writesTooMuch(commands))
      return to(program, 'worker', 'its arguments exceed the budget')
    return isWorthProbing(commands) ? probeOf(program) : to(program, 'leader', 'it may fit the budget')
  }
  const at = (place: Route['place']): RefusedRoute | undefined =>
    refusals.findLast((one) => one.place === place)
  const first = refusals.find(({ place }) => place !== 'probe')
  if (first === undefined) return to(program, 'leader', 'it may have to write')
  if (key === null || isDivisible(program)) return null
  const isLongRead = refusals.some(({ limit }) => limit === 'read_only_work')
  if (isLongRead && !at('port')) return to(program, 'port', 'a read of strings need not hold writes')
  const worker = at('worker')
  if (!worker && isLiftedWhenLarge(first.limit)) return to(program, 'worker', 'it exceeds the main thread')
  const mayFit =
    first === worker ? !storesTooManyKeys(commands) : isLongRead || first.limit === 'command_work'
  // Only a writing program can pause, so this is the one route on which a read by itself logs its reply.
  const isReadOnly = onlyReads(program) && !isLongRead
  if (mayFit && WORKER_LIMITS.has(worker?.limit ?? '') && at('fallback')?.isReadOnly !== isReadOnly)
    return to(program, 'fallback', 'the worker lacks room', isReadOnly)
  if (at('port') || first === worker || worker?.limit === 'collection_bytes') return null
  return to(program, 'port', 'it may only read strings')
}

/** A probe keeps an idle consumer, or a PFADD of known elements, from writing to the log. */
export const probeOf = (program: PortProgram): Route => to(program, 'probe', 'it often changes nothing', true)

export const writesTooMuch = (commands: readonly PreparedCommand[]): boolean =>
  commands.some((one) => one.argv.length > WORDS_MAX && isWrite(one)) || storesTooManyKeys(commands)

function to(
  program: PortProgram,
  place: Route['place'],
  reason: string,
  isReadOnly = onlyReads(program),
): Route {
  const { blocksIfEmpty, isAborted, reportsVersions } = program
  // A bundle can neither wait at the leader nor end for only one of its programs. Nor does its answer say which versions belong to which
  // program.
  const needsRequest = blocksIfEmpty || isAborted !== undefined || (reportsVersions && !isReadOnly)
  const isAlone = needsRequest || (place !== 'leader' && place !== 'probe')
  return { place, reason, isReadOnly, shares: isAlone ? 'nothing' : 'bundle' }
}

const isWorthProbing = (commands: readonly PreparedCommand[]): boolean =>
  commands.some(({ polls }) => polls) && commands.every(({ polls, isReadOnly }) => polls || isReadOnly)

const isWrite = ({ isReadOnly, script, polls }: PreparedCommand): boolean =>
  !isReadOnly && script === null && !polls

/** Counts only keys that come with a value, because a deletion may find nothing to change. */
function storesTooManyKeys(commands: readonly PreparedCommand[]): boolean {
  if (commands.reduce((sum, { keys }) => sum + keys.length, 0) <= programLimits.keys) return false
  const names = new Set<string>()
  const storing = commands.filter((one) => isWrite(one) && one.argv.length > 2 * one.keys.length)
  return storing.some(({ keys }) => keys.some((key) => names.add(mapKeyOf(key)).size > programLimits.keys))
}
