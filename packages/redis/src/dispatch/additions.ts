// Groups the commands with which several connections add to one collection in the same batch. They share a program, so the leader reads
// and encodes the collection's head once.
//
// Other commands of different connections share only a bundle. A program logs only its last change of each key, so if one client created a
// key and another deleted it, watchers would see neither. Commands such as HSET and LPUSH never delete their collection or change its
// deadline.
import assert from 'node:assert/strict'
import { mapKeyOf, UNHASHED_LENGTH } from '@quorate/protocol'
import type { Batcher } from '../batch/batcher.ts'
import { sharedAbortCheck } from '../batch/shared-abort.ts'
import type { Context } from '../context.ts'
import { programOf } from '../programs/prepare.ts'
import { runProgram } from '../programs/run-program.ts'
import { COMPLETE, endCall, type JobOwner } from './end-call.ts'
import { CALL_BYTES_MAX } from './job.ts'
import { type Part, runPart } from './run-part.ts'

/** Further additions to the collection share another program. */
const GROUP_COMMANDS_MAX = 128

interface Addition {
  readonly part: Part
  readonly context: Context
  readonly owner: JobOwner
}

/** The groups of each batcher's next batch, by stored key. A program has the rights of its token, so tokens share no group. */
const waiting = new WeakMap<Batcher, Map<string, Addition[]>>()

export function startAddition(part: Part, context: Context, owner: JobOwner): void {
  const key = part.program.key ?? assert.fail('an addition has no key')
  const name = key.length < UNHASHED_LENGTH ? key.toString('latin1') : mapKeyOf(key)
  const groups = waiting.get(context.batcher) ?? beginGroups(context.batcher)
  const group = groups.get(name)
  if (group === undefined) groups.set(name, [{ part, context, owner }])
  else group.push({ part, context, owner })
}

/** The groups are sent just before the batch leaves, so their programs join that batch. */
function beginGroups(batcher: Batcher): Map<string, Addition[]> {
  const groups = new Map<string, Addition[]>()
  waiting.set(batcher, groups)
  batcher.beforeNextWrites(() => {
    waiting.delete(batcher)
    for (const group of groups.values())
      while (group.length > 0) addTogether(group.splice(0, fittingCount(group)))
  })
  return groups
}

function fittingCount(group: readonly Addition[]): number {
  let [count, bytes] = [0, 0]
  for (const { part } of group) {
    bytes += part.jobs[0].request.bytes
    if (count === GROUP_COMMANDS_MAX || (count > 0 && bytes > CALL_BYTES_MAX)) break
    count += 1
  }
  return count
}

/** Each command that the leader has not run is sent again alone, so that a command which the leader refuses delays no other twice. */
function addTogether(group: Addition[]): void {
  const first = group[0] ?? assert.fail('a group is empty')
  if (group.length === 1) return runPart(first.part, null, first.context, first.owner)
  // The program must not wait for one client's earlier replies, which may wait for another client of the group.
  const program = programOf(
    group.flatMap(({ part }) => part.program.commands),
    first.context,
  )
  const isAbandoned = sharedAbortCheck(group, ({ context }) => context.isAbandoned)
  runProgram({ ...first.context, isAbandoned }, program).then(
    (outcome) => {
      const replies = outcome.type === 'ran' ? outcome.replies : []
      for (const [at, { part, owner }] of group.entries()) {
        const hasRun = at < replies.length
        if (hasRun) owner.finish(part.jobs[0], replies[at] ?? null)
        endCall(part.jobs, hasRun ? COMPLETE : { stop: 'refusedTogether' }, owner)
      }
      return undefined
    },
    (error: unknown) => {
      for (const { part, owner } of group) endCall(part.jobs, { stop: 'failed', error }, owner)
    },
  )
}
