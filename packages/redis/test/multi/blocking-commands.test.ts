// A blocking command never blocks inside MULTI.
import { expect, it } from 'vitest'
import { startNodes } from '../support/node-ports.ts'

it('a client that has closed its side gets the error of a BLMPOP without keys inside MULTI', async () => {
  const { open } = await startNodes(['n1'])
  const { send, socket, answers } = await open()
  send(['MULTI', 'BLMPOP 1 x list LEFT', 'EXEC'])
  socket.push(null)
  expect(await answers()).toEqual(['+OK', '+QUEUED', '*1', '-ERR numkeys should be greater than 0'])
})
