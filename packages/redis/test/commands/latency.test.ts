// The replies of LATENCY that a default Redis does not give. suite/answers/connection.txt has the others.
import { MapReply } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { modelClient } from '../support/model-client.ts'
import { ModelStore } from '../support/model-store.ts'

const { send } = modelClient(new ModelStore())

it.each(['doctor', 'help'])('LATENCY %s says that there is no monitor, and names SLOWLOG', async (name) => {
  expect(String(await send('latency', name))).toContain('Quorate has no latency monitor. Use SLOWLOG GET')
})

it('LATENCY HISTOGRAM is empty after a command, and CONFIG GET says that latency tracking is off', async () => {
  await send('set', 'key', 'value')
  expect(await send('latency', 'histogram')).toEqual(new MapReply([]))
  expect(await send('config', 'get', 'latency-tracking')).toEqual(new MapReply([['latency-tracking', 'no']]))
})
