// A call on a collection as Redis commands, and what runs it: the client, or a transaction.
import type { ProgramCommand, Reply } from '@quorate/protocol'
import type { CheckedCall } from '../api/option-rules.ts'
import type { Key } from '../api/options.ts'
import type { CollectionMethod } from '../observe/traces.ts'

export interface CollectionCall<Result> {
  /** An `addition` renews the collection's time to live. A `pop` is a change whose caller needs its reply. */
  readonly kind: 'read' | 'addition' | 'removal' | 'pop'
  /** Invariant: a read has only one. */
  readonly commands: readonly [ProgramCommand, ...ProgramCommand[]]
  /** Converts the reply of the first command, which is no error. */
  readonly resultOf: (reply: Reply) => Result
}

export interface CollectionRunner {
  /** `build` checks the call's arguments, so the runner reports what it throws as the call's error. */
  run<Result>(
    method: CollectionMethod,
    options: unknown,
    build: () => CollectionCall<Result>,
  ): Promise<Result>
}

/** Where a collection is, and the settings that all types have. */
export interface CollectionTarget {
  /** The cache that has the settings of the collection's keyspace. */
  readonly cache: object
  /** The stored key, which nobody modifies. */
  readonly key: Buffer
  /** The same key, as errors and traces show it. */
  readonly name: Key
  /** In ms; 0 if calls leave the time to live alone. */
  readonly ttl: number
}

/** Returns the rule for the options of a call. */
export function optionRuleOf(method: CollectionMethod): CheckedCall {
  if (method === 'sortedSet.rank' || method === 'sortedSet.range' || method === 'sortedSet.rangeByScore')
    return method
  return 'this call of a collection'
}
