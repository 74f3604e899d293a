// When the port tries a polling command as a read-only program.
import { ErrorReply, type Program } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { replied, scriptedPort } from '../support/scripted-port.ts'

it('a consumer that repeats a blocking read after an error sends no writing program', async () => {
  const sent: boolean[] = []
  const runProgram = async ({ isReadOnly }: Program) => {
    sent.push(isReadOnly)
    return replied(new ErrorReply('ERR the collection is damaged'))
  }
  const { send } = scriptedPort({ runProgram }).connect()
  const read = 'xreadgroup group g me block 0 streams q >\r\n'
  await send(read)
  await send(read)
  expect(sent).toEqual([true, true])
})
