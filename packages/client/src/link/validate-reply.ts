// Checks that a reply's answers are consistent with its request.
import type { Answer, ClientReply, GroupId, Result } from '@quorate/protocol'
import { commandForms } from '@quorate/protocol'
import type { PrecedingCommands } from '../api/command-sequence.ts'
import type { Call, Request } from '../calls/call.ts'
import { isConditional } from '../calls/operation-body.ts'
import { PageCall } from '../scan/page-call.ts'

/** Returns why the reply does not match the request, or null if it does. A single mismatch invalidates all answers in the reply. */
export function validateReply(
  { answers: given, age, grant }: Extract<ClientReply, { type: 'answers' }>,
  { calls, commands, group, near }: Request,
  stale: boolean,
): string | null {
  if (given.length !== commands) return `received ${given.length} answers to ${commands} commands`
  if (stale !== (age !== undefined)) return 'a reply must include an age if and only if the read was stale'
  if (grant !== undefined && near !== 'remembers') return 'received a near-cache grant that was not requested'
  let index = -1
  for (const call of calls) {
    index += call.commands
    const answer = given[index]
    if (call.before !== null && !isSequenceConsistent(call.before, given, index, group))
      return `the answer to ${call.op} is inconsistent with the answers to the commands before it`
    if (answer?.type === 'applied' && !answers(call, answer.result, group))
      return `unexpected result ${answer.result.type} for ${call.op}`
  }
  return null
}

/** Whether the result is a possible answer to this call. Any other result comes from a faulty node and cannot be trusted. */
function answers(
  call: Pick<Call, 'op' | 'form' | 'isConditional' | 'near'>,
  result: Result,
  group: GroupId,
): boolean {
  const { op, form, near } = call
  const { type } = result
  if (call instanceof PageCall) return call.accepts(result)
  if (type === 'undecided') return form !== null
  if (form !== null) return type === 'lost' ? call.isConditional : form.results.some((one) => one === type)
  if (type === 'entry' || type === 'absent') return op === 'get'
  if (type === 'unchanged') return result.version === near?.known?.version
  if (type === 'program') return op === 'program'
  return type === 'sessionOpened' && op === 'open' && result.session.group === group
}

/**
 * Whether either all or none of the commands in a sequence were executed, as a correct shard guarantees. `last` is the index of the last
 * answer.
 */
function isSequenceConsistent(
  { commands }: PrecedingCommands,
  given: readonly Answer[],
  last: number,
  group: GroupId,
): boolean {
  return commands.every((command, at) => {
    const answer = given[last - commands.length + at]
    if (answer?.type !== given[last]?.type) return false
    if (answer?.type !== 'applied') return true
    return answers(
      { op: command.op, form: commandForms[command.op], isConditional: isConditional(command), near: null },
      answer.result,
      group,
    )
  })
}
