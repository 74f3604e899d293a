// Implements a database's `clear` with the one log entry of FLUSHDB.
import assert from 'node:assert/strict'
import {
  flushAtOnce,
  isDataKind,
  type KeyRange,
  limits,
  type PinnedDatabase,
  type Program,
  type ProgramResult,
} from '@quorate/protocol'
import { aborted, errorOf } from '../calls/failures.ts'
import type { CallResult } from '../calls/outcome.ts'
import { ProgramCall } from '../calls/program-call.ts'
import type { CallDispatcher } from '../dispatch/call-dispatcher.ts'
import type { KeyOperations, UserOperations } from '../dispatch/user-operations.ts'
import type { Topology } from '../route/topology.ts'
import { countKeys, type KeyScanDeps, scanKeys } from '../scan/key-scan.ts'
import { onAbort } from '../time/abort-listeners.ts'

export interface FlushDeps {
  readonly calls: CallDispatcher
  readonly topology: Topology
  readonly operations: KeyOperations
  readonly clientOperations: UserOperations
}

interface StepOptions {
  readonly timeout: number
  readonly signal: AbortSignal | undefined
}

/** Resolves with the number of keys just before the flush, or with null if the caller must delete them one by one. */
export async function flushDatabase(
  deps: FlushDeps,
  database: PinnedDatabase,
  options: StepOptions,
): Promise<number | null> {
  const { prefix, slot } = database
  const count = await countIn(
    { prefix, slots: [{ first: slot, last: slot }] },
    {
      topology: deps.topology,
      fetch: (page) => deps.operations.keyPage(page, options.timeout, options.signal),
    },
  )
  return (await flushAtOnce({ runProgram: (program) => run(deps, program, options) }, database))
    ? count
    : null
}

async function countIn(range: KeyRange, deps: KeyScanDeps): Promise<number> {
  const counts = await countKeys(range, deps)
  if (counts !== null) return counts[0]?.keys ?? 0
  // The shard is still loading its keys, and has no count yet.
  let count = 0
  for await (const { keys } of scanKeys(range, limits.scanEntries, deps))
    count += keys.filter(({ kind }) => isDataKind(kind)).length
  return count
}

async function run(
  { calls, clientOperations }: FlushDeps,
  program: Program,
  { timeout, signal }: StepOptions,
): Promise<ProgramResult> {
  if (signal?.aborted === true) throw errorOf(aborted(signal), 'not-done')
  let stopListening: (() => void) | undefined
  const ended = await clientOperations.runInternal<CallResult>(program.body.length, (now, end) => {
    const call = new ProgramCall(program, now, timeout, end)
    stopListening = signal && onAbort(signal, () => calls.fail(call, aborted(signal)))
    return call
  })
  stopListening?.()
  if ('failure' in ended) throw errorOf(ended.failure, ended.outcome)
  const { result } = ended.answer
  assert(result.type === 'program', 'the link accepted another result for a program')
  return result
}
