// The internal operations `readRaw` and `writeInOrder`, with which the Redis port reads and writes strings.
import assert from 'node:assert/strict'
import {
  type AbortCheck,
  type Answer,
  type RawWrite,
  REFUSED,
  type Refused,
  type Result,
  type Value,
} from '@quorate/protocol'
import { borrowKeyBytes } from '../api/key.ts'
import type { Drafts } from '../calls/drafts.ts'
import { errorOf } from '../calls/failures.ts'
import { KeysCall, type KeysResult } from '../calls/keys-call.ts'
import { rawValue } from '../calls/outcome.ts'
import { isConditional, valueBytesOf } from '../calls/operation-body.ts'
import { mayConcernOnePart } from '../calls/retry-policy.ts'
import type { Topology } from '../route/topology.ts'
import type { UserOperations } from './user-operations.ts'

export class RawOperations {
  readonly #operations: UserOperations
  readonly #drafts: Drafts
  readonly #topology: Topology

  constructor(operations: UserOperations, drafts: Drafts, topology: Topology) {
    this.#operations = operations
    this.#drafts = drafts
    this.#topology = topology
  }

  read(keys: readonly Uint8Array[]): Promise<readonly (Value | null | Refused)[]> {
    const isShared = keys.length > 1
    return this.#operations
      .runInternal<KeysResult>(0, (now, ended, timeoutMs) => {
        const key = keys.at(-1) ?? assert.fail('nothing to read')
        const call = new KeysCall('get', key, isShared, now, timeoutMs, this.#drafts, ended)
        this.#drafts.writeKeys(call, call.groupIn(this.#topology), keys)
        return call
      })
      .then((end) => answersOf(end, isShared)?.map(valueOf) ?? keys.map(() => REFUSED))
  }

  /** @throws QuorateError `KEY_INVALID` */
  write(
    writes: readonly RawWrite[],
    isShared: boolean,
    isAborted?: AbortCheck,
  ): Promise<readonly Result[] | Refused> {
    const { key, command } = writes.at(-1) ?? assert.fail('nothing to write')
    borrowKeyBytes(key)
    let bytes = 0
    for (const one of writes) bytes += one.key.length + valueBytesOf(one.command)
    return this.#operations
      .runInternal<KeysResult>(bytes, (now, ended, timeoutMs) => {
        const call = new KeysCall(command.op, key, isShared, now, timeoutMs, this.#drafts, ended)
        call.isConditional = isConditional(command)
        call.givenAbortCheck = isAborted
        const group = call.groupIn(this.#topology)
        if (writes.length === 1) this.#drafts.write(call, group, key, command)
        else {
          call.before = { commands: writes.slice(0, -1).map((one) => one.command), answers: [] }
          this.#drafts.writeCommands(call, group, writes)
        }
        return call
      })
      .then((end) => answersOf(end, isShared)?.map(resultOf) ?? REFUSED)
  }
}

const valueOf = (answer: Answer): Value | null | Refused =>
  answer.type === 'applied' ? rawValue(answer) : REFUSED

const resultOf = (answer: Answer): Result =>
  answer.type === 'applied' ? answer.result : assert.fail('a series was only partly executed')

/** Returns null if a shard has refused a shared call, or a full cache a write that may only overwrite. */
function answersOf(end: KeysResult, isShared: boolean): readonly Answer[] | null {
  if ('answers' in end) return end.answers
  if (isShared && end.outcome === 'not-done' && mayConcernOnePart(end.failure)) return null
  if (end.outcome === 'not-done' && end.failure.reason === 'cache_full') return null
  throw errorOf(end.failure, end.outcome)
}
