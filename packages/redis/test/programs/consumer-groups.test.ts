// The commands of consumer groups at a port whose leader runs 0.4.0.
import { ErrorReply } from '@quorate/commands'
import { expect, it } from 'vitest'
import { replied, scriptedPort } from '../support/scripted-port.ts'

it.each([
  ['xgroup', 'create q g 0'],
  ['xreadgroup', 'group g me block 0 streams q >'],
])('the error of a leader that does not know %s asks for the upgrade', async (name, args) => {
  const error = `ERR unknown command '${name}'`
  const cache = { runProgram: async () => replied(new ErrorReply(error)) }
  const { send } = scriptedPort(cache, { level: 11 }).connect()
  expect(await send(`${name} ${args}\r\n`)).toBe(
    `-${error}: consumer groups need a newer release on every node\r\n`,
  )
})
