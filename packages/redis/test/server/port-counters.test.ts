// The statistics behind INFO.
import type { Socket } from 'node:net'
import { ErrorReply, OK } from '@quorate/protocol'
import { expect, it } from 'vitest'
import type { RespConnection } from '../../src/server/connection.ts'
import { PortCounters } from '../../src/server/port-counters.ts'
import { emptyStats } from '../../src/state/server-info.ts'

const get = { name: 'get', definition: {}, args: [] }

it('the rate of commands is that between the last two samples, also across a reset', () => {
  const counters = new PortCounters(() => emptyStats)
  const call = (count: number): void => {
    for (let at = 0; at < count; at += 1) counters.commands.count(counters.commands.counterOf(get), OK)
  }
  call(1_000)
  counters.sample(1_000)
  call(30)
  counters.reset()
  call(10)
  counters.sample(3_000)
  expect([counters.activity.callsPerSecond, counters.commands.calls]).toEqual([20, 10])
  counters.sample(4_000)
  expect(counters.activity.callsPerSecond).toBe(0)
})

it('a reset clears the hits but not the keys, and the hits never become negative', () => {
  let hits = 5
  const counters = new PortCounters(() => ({ ...emptyStats, keys: 9, hits }))
  counters.reset()
  hits = 7
  expect(counters.numbers).toMatchObject({ keys: 9, hits: 2 })
  hits = 1
  expect(counters.numbers.hits).toBe(0)
})

it('the errors of scripts add at most 128 codes, and only codes in capitals', () => {
  const { commands } = new PortCounters(() => emptyStats)
  const fail = (text: string): void => commands.count(commands.counterOf(get), new ErrorReply(text))
  for (const text of ['secret', 'A:B', 'MY_CODE text']) fail(text)
  expect(Object.fromEntries(commands.errors)).toEqual({ ERR: 2, MY_CODE: 1 })
  for (let at = 0; at < 200; at += 1) fail(`X${at.toString(2).replaceAll('0', 'A').replaceAll('1', 'B')}`)
  expect([commands.errors.size, commands.errors.get('ERR')]).toEqual([128, 76])
})

it('a port with many connections adds them up only once for each sample', () => {
  const counters = new PortCounters(() => emptyStats)
  const connection = { client: { unblock: null }, subscriber: { count: () => 0 } }
  const socket = { bytesRead: 1, bytesWritten: 0, once: () => undefined }
  const add = (): void =>
    counters.add({ ...connection } as unknown as RespConnection, socket as unknown as Socket)
  for (let at = 0; at < 1_000; at += 1) add()
  expect(counters.activity).toMatchObject({ connected: 1_000, inputBytes: 1_000 })
  add()
  expect(counters.activity).toMatchObject({ connected: 1_001, inputBytes: 1_000 })
  counters.sample(1_000)
  expect(counters.activity).toMatchObject({ connected: 1_001, inputBytes: 1_001 })
})

it('a reset begins the hits and misses anew', () => {
  let hits = 6
  const counters = new PortCounters(() => ({ ...emptyStats, hits, misses: 2 }))
  expect(counters.numbers).toMatchObject({ hits: 6, misses: 2 })
  counters.reset()
  hits += 1
  expect(counters.numbers).toMatchObject({ hits: 1, misses: 0 })
})
