// What a node tells operators about near caches that delay answers: the event, the status and the metrics.
import { randomBytes } from 'node:crypto'
import { expect, test } from 'vitest'
import type { NodeEvent } from '../../../src/event.ts'
import { NearClients } from '../../../src/shard/near/near-clients.ts'

function open(): { clients: NearClients; events: NodeEvent[]; time: { now: number } } {
  const events: NodeEvent[] = []
  const time = { now: 0 }
  const random = { next: () => 0, bytes: randomBytes }
  const clients = new NearClients({ now: () => time.now, random, event: (event) => void events.push(event) })
  return { clients, events, time }
}

const shop = { address: '10.0.0.7:51234', token: 'shop' }

test('a client whose near cache delays answers is logged once, and again after ten quiet minutes', () => {
  const { clients, events, time } = open()
  for (const ms of [99, 600, 150]) clients.delayed(shop, ms)
  expect(events).toEqual([{ code: 'near_cache_delays', ...shop, waitedMs: 600 }])
  expect(clients.status.delays).toEqual([{ ...shop, recalls: 2, longestMs: 600, lastMsAgo: 0 }])
  time.now += 600_000
  expect(clients.status.delays).toEqual([])
  clients.delayed(shop, 120)
  expect(events).toHaveLength(2)
  expect(clients.status.delays).toEqual([{ ...shop, recalls: 1, longestMs: 120, lastMsAgo: 0 }])
})

test('the near-cache metrics count every wait by token, and name at most 32 tokens', () => {
  const { clients } = open()
  clients.delayed({ ...shop, token: null }, 1)
  clients.delayed(shop, 2)
  for (let token = 0; token < 100; token += 1) clients.delayed({ ...shop, token: `t${token}` }, 1)
  clients.delayed(shop, 600)
  const { awaited } = clients.metrics
  expect(awaited).toHaveLength(33)
  expect([awaited[0], awaited[1], awaited[32]]).toEqual([
    { token: '', sumMs: 1, delays: 0 },
    { token: 'shop', sumMs: 602, delays: 1 },
    { token: '(other)', sumMs: 70, delays: 0 },
  ])
})
