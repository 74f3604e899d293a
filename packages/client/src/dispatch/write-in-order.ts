// The internal operation `writeInOrder`, with which the Redis port sends a client's writes of one key.
import assert from 'node:assert/strict'
import type { CommandBody, Result } from '@quorate/protocol'
import type { PrecedingCommands } from '../api/command-sequence.ts'
import type { AnswerMapper } from './user-call.ts'
import type { UserOperations } from './user-operations.ts'

const noOptions = {} as const
const onlyResult: AnswerMapper<readonly Result[]> = ({ result }) => [result]

export function writeInOrder(
  operations: UserOperations,
  key: Uint8Array,
  commands: readonly CommandBody[],
): Promise<readonly Result[]> {
  const last = commands.at(-1) ?? assert.fail('nothing to write')
  if (commands.length === 1) return operations.run(key, last, noOptions, onlyResult)
  const before: PrecedingCommands = { commands: commands.slice(0, -1), answers: [] }
  return operations.run(key, { ...last, before }, noOptions, (answer) =>
    [...before.answers, answer].map((one) =>
      one.type === 'applied' ? one.result : assert.fail('a command sequence was only partly executed'),
    ),
  )
}
