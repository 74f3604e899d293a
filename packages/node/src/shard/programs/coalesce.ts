// Logs a head or a page once, however many programs of a batch rewrite it. Each logged change makes every replica copy and hash the whole
// value (docs/internals/programs.md, "A batch").
//
// A head is not coalesced if a program changes its deadline or another key too.
import {
  asKeyMap,
  type Effect,
  EFFECTS_HEADER_BYTES,
  isCollectionHead,
  isCollectionKey,
  isLargeValueHead,
  isOwnerKey,
  limits,
  type LoggedEffect,
  type LoggedProgram,
  loggedProgramBytes,
  type ProgramEntry,
  UNHASHED_LENGTH,
} from '@quorate/protocol'
import type { ProgramEvents } from '@quorate/redis-commands'
import type { KeyChange } from './program-growth.ts'
import { spliced } from './splice.ts'

export interface LoggedRun {
  readonly logged: LoggedProgram
  /** The effects of `logged` in the same order, with whole values instead of splices. */
  readonly changes: readonly KeyChange[]
  /** They stay in the leader's memory. See `ProgramOutcome.events`. */
  readonly events?: ProgramEvents | undefined
  /** True if the answer names the versions of the changes. Each of them must then be this program's alone. */
  readonly reportsVersions?: boolean
}

/** Consecutive rewrites of one key. */
interface Chain {
  /** The entry before the first of them. */
  readonly before: ProgramEntry
  last: Effect
}

/** Returns the programs of an `effects` section that leaves the same entries as the runs, apart from their versions. */
export function coalesce(runs: readonly LoggedRun[]): LoggedProgram[] {
  const whole = runs.map(({ logged }) => logged)
  // A program has at most one effect for each key.
  if (runs.length < 2) return whole
  const chains = chainsOf(runs)
  if (chains.size === 0) return whole
  const programs = runs.map(({ logged, changes }): LoggedProgram => {
    const kept: LoggedEffect[] = []
    for (const [at, { effect }] of changes.entries()) {
      const chain = chains.get(effect)
      if (chain === undefined) kept.push(logged.effects[at] ?? effect)
      else if (chain.last === effect) kept.push(spliced(effect, chain.before))
    }
    return { attempt: logged.attempt, slot: logged.slot, result: logged.result, effects: kept }
  })
  // One splice for two distant edits may also hold all bytes between them.
  const bytes = programs.reduce((sum, program) => sum + loggedProgramBytes(program), EFFECTS_HEADER_BYTES)
  return bytes <= limits.sectionBytes ? programs : whole
}

/** Maps each effect in a chain of at least two to that chain. */
function chainsOf(runs: readonly LoggedRun[]): Map<Effect, Chain> {
  const chains = new Map<Effect, Chain>()
  let open = new Map<string, Chain>()
  for (const { changes, reportsVersions = false } of runs) {
    // A watcher must see all keys of a transaction together.
    const isSingleKey = changes.filter(({ effect }) => !isCollectionKey(effect.key)).length === 1
    for (const { effect, name, before } of changes) {
      if (name.length >= UNHASHED_LENGTH) open = asKeyMap(open)
      const chain = open.get(name)
      if (reportsVersions || before === null || !isRewrite(effect, before, isSingleKey)) open.delete(name)
      else if (chain === undefined) open.set(name, { before, last: effect })
      else {
        chains.set(chain.last, chain).set(effect, chain)
        chain.last = effect
      }
    }
  }
  return chains
}

/** Returns true for a change from which no keyspace notification is derived: new bytes of a page, or of a head that keeps its deadline. */
function isRewrite(effect: Effect, before: ProgramEntry, includesHeads: boolean): boolean {
  if (effect.op !== 'put' || effect.expiresAt !== before.expiresAt) return false
  if (isCollectionKey(effect.key)) return !isOwnerKey(effect.key)
  return includesHeads && isHead(before) && isHead(effect)
}

/** The head of a large value does not count, because each change of it is a `set`. */
const isHead = ({ value }: Pick<ProgramEntry, 'value'>): boolean =>
  value.type === 'bytes' && isCollectionHead(value.bytes) && !isLargeValueHead(value.bytes)
