// When the port tries a polling command as a read-only program.
import { ErrorReply, programLimitError, type Reply } from '@quorate/commands'
import type { Program } from '@quorate/protocol'
import { expect, it } from 'vitest'
import type { Store } from '../../src/keyspace/store.ts'
import { replied, scriptedPort, tooLarge } from '../support/scripted-port.ts'

it.each<[string, Reply, string[]]>([
  ['nothing to claim sends no', ['0-0', [], []], []],
  ['an entry to claim sends a', new ErrorReply('NOPERM'), ['ordinary write', 'large write']],
])('an XAUTOCLAIM that reads many megabytes and finds %s writing program', async (_, read, writes) => {
  const sent: string[] = []
  const runProgram = async ({ isLarge, isReadOnly }: Program) => {
    sent.push(`${isLarge ? 'large' : 'ordinary'} ${isReadOnly ? 'read' : 'write'}`)
    if (!isLarge) return tooLarge(programLimitError('read_bytes'))
    return replied(isReadOnly ? read : ['0-0', ['1-0'], []])
  }
  const { send } = scriptedPort({ runProgram } as unknown as Store).connect()
  expect(await send('xautoclaim q g me 60000 0\r\n')).toMatch(/^\*3\r\n/)
  expect(sent).toEqual(['ordinary read', 'large read', ...writes])
})

it('a consumer that repeats a blocking read after an error sends no writing program', async () => {
  const sent: boolean[] = []
  const runProgram = async ({ isReadOnly }: Program) => {
    sent.push(isReadOnly)
    return replied(new ErrorReply('ERR the collection is damaged'))
  }
  const { send } = scriptedPort({ runProgram } as unknown as Store).connect()
  const read = 'xreadgroup group g me block 0 streams q >\r\n'
  await send(read)
  await send(read)
  expect(sent).toEqual([true, true])
})
