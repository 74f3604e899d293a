// What a transaction means: when its function starts over, which calls it may make, and what its commit writes. model.ts says what each
// call on a plain key does, and collection-model.ts what each call on a collection does.
import { either, emit, refuse, step, wait } from './execution.ts'
import { type Call, isCollectionRead, isReadInTransaction, type TransactionCall } from './program.ts'
import { atomically, dryRun } from './state.ts'
import type { Surroundings } from './surroundings.ts'

/** Carries out one call of the function, and returns its result. */
type CarryOut = (call: TransactionCall) => unknown

/** Each run of the function reads one moment. It commits only if it would read the same again, and otherwise starts over. */
export function transactionModel(call: Call, around: Surroundings, carryOut: CarryOut): unknown {
  const { calls = [], throws } = call.fn ?? {}
  const refusedAt = calls.findIndex(isRefused)
  const made = refusedAt === -1 ? calls : calls.slice(0, refusedAt)
  const readKeys = made.filter(isReadInTransaction).map(({ key }) => key)
  // A `set` after a `touch` must find out whether the key had an entry. No other change without a read conflicts with anybody.
  const touchedKeys = made.filter(({ op }) => op === 'touch').map(({ key }) => key)
  const mayConflict = around.hasRival([...readKeys, ...touchedKeys])
  // The commit changes one collection after the other, which decides the error if several changes fail.
  const firstUseOf = ({ key }: TransactionCall): number => made.findIndex((one) => one.key === key)
  const deferred = made.filter(isDeferred).toSorted((one, other) => firstUseOf(one) - firstUseOf(other))
  const run = (count: number = made.length): unknown[] =>
    made
      .slice(0, count)
      .filter((...given) => !isDeferred(...given))
      .flatMap((one) => [carryOut(one)].filter(() => isReadInTransaction(one)))
  const commit = (seen: unknown[]): void => {
    if (JSON.stringify(run()) !== JSON.stringify(seen)) wait()
    for (const one of deferred) carryOut(one)
  }
  // A function ends at a read that fails, so it does not wait for the earlier calls on the keys of its later reads.
  const read = (): { result: unknown[]; hasWritten: boolean } => {
    const failsAt = made.findIndex(
      (...given) => fetches(...given) && given[1] < made.findLastIndex(fetches) && either(),
    )
    const count = failsAt === -1 ? made.length : failsAt + 1
    const keys = made
      .slice(0, count)
      .filter(fetches)
      .map(({ key }) => key)
    return step(keys, () => {
      const seen = dryRun(() => run(count))
      return failsAt === -1 ? seen : wait()
    })
  }
  for (;;) {
    emit('entered')
    if (calls.length > 0 && call.keyspace?.tags) refuse('ARGUMENT_INVALID')
    const seen = mayConflict && either() ? undefined : read()
    if (seen !== undefined && refusedAt !== -1) refuse('ARGUMENT_INVALID')
    emit('left', seen?.result ?? 'CONFLICT')
    if (seen === undefined) continue
    if (throws) refuse('THROWN')
    if (!seen.hasWritten && deferred.length === 0 && either()) return undefined
    if (!mayConflict || either()) return step(call.keys, () => atomically(() => commit(seen.result)))
  }
}

const changesCollection = ({ on }: TransactionCall): boolean => on !== undefined && !isCollectionRead(on)

/** A read of what the function has written sends no request, so it waits for no earlier call. An entry needs the stored version. */
function fetches(call: TransactionCall, index: number, calls: readonly TransactionCall[]): boolean {
  const write = calls
    .slice(0, index)
    .findLast(({ key, op }) => key === call.key && (op === 'set' || op === 'del'))
  const isBuffered = call.op === 'get' ? write !== undefined : call.op === 'getEntry' && write?.op === 'del'
  return isReadInTransaction(call) && !isBuffered
}

/** The change of a collection is made only at the commit, where it can fail, and so is each later call on its key. */
const isDeferred = ({ key }: TransactionCall, index: number, calls: readonly TransactionCall[]): boolean =>
  calls.slice(0, index + 1).some((one) => one.key === key && changesCollection(one))

/** A write past `tx` always follows a read of its key in these programs. */
function isRefused(
  { op, key, on }: TransactionCall,
  index: number,
  calls: readonly TransactionCall[],
): boolean {
  const earlier = calls.slice(0, index).filter((one) => one.key === key)
  if (op === 'plainSet' || on?.method === 'shift' || on?.method === 'pop') return true
  if (on === undefined) return op !== 'del' && op !== 'touch' && earlier.some(changesCollection)
  return isCollectionRead(on) && earlier.some((one) => one.op === 'incr' || !isReadInTransaction(one))
}
