// Real nodes in virtual time keep their histories, and a real client fetches them.
import { type Client, connect } from '@quorate/client'
import { listNodes } from '@quorate/inspection'
import { HISTORY_SAMPLES, HISTORY_SECONDS, type HistoryReader } from '@quorate/protocol'
import { createSeededRandom } from '@quorate/runtime'
import { expect, test } from 'vitest'
import { clientAddress } from '../../../node/test/support/machine.ts'
import { startNodes } from '../../../redis/test/support/node-ports.ts'
import { mergeHistories } from '../../src/dashboard/history.ts'
import { type NamedHistory, updateHistories } from '../../src/dashboard/node-histories.ts'

const call = { timeout: 2000, signal: new AbortController().signal }

async function start(names: readonly string[]) {
  const { cluster } = await startNodes(names)
  const { clock, timers } = cluster.time
  const runtime = {
    clock,
    timers,
    random: createSeededRandom(7),
    network: cluster.hub.networkFor('client-app'),
  }
  const cache = (await cluster.wait(connect(names.map(clientAddress), { runtime }))) as Client & HistoryReader
  const update = async (earlier: readonly NamedHistory[] = []) =>
    cluster.wait(updateHistories(cache, call, listNodes(await cluster.wait(cache.status(call))), earlier))
  return { cluster, cache, update }
}

test('a node keeps a bounded history, and a viewer who has polled all along sees the same as a new one', async () => {
  const { cluster, cache, update } = await start(['n1'])
  let polled = await update()
  for (const seconds of [1, 3, HISTORY_SAMPLES - 10, 20, HISTORY_SAMPLES + 5]) {
    await cluster.wait(cache.get('absent'))
    await cluster.run(seconds * 1000)
    polled = await update(polled)
    expect(polled).toEqual(await update())
  }
  expect(polled).toMatchObject([{ history: { samples: { length: HISTORY_SAMPLES } } }])
  expect(mergeHistories(polled).history.times).toHaveLength(HISTORY_SECONDS)
})

test('a failover is marked, and an expiry counts once although three replicas apply it', async () => {
  const { cluster, cache, update } = await start(['n1', 'n2', 'n3'])
  await cluster.run(2000)
  await cluster.wait(Promise.all([cache.set('lasting', 1), cache.set('brief', 1, { ttl: 100 })]))
  await cluster.run(5000)
  const before = await update()
  const { cache: series } = mergeHistories(before).history
  expect([
    Math.round(series.expiries.reduce<number>((sum, one) => sum + (one ?? 0), 0)),
    series.keys.at(-1),
  ]).toEqual([1, 1])

  const victim = await cluster.served()
  const { id } = victim.node.status()
  victim.crash({ powerLoss: false })
  await cluster.run(5000)
  victim.start()
  await cluster.run(5000)
  const after = await update(before)
  expect(after).toEqual(await update())
  const { annotations, missing } = mergeHistories(after).history
  expect(
    annotations
      .slice(-3)
      .map(({ text }) => text)
      .toSorted(),
  ).toEqual(['1 election', `${id} down`, `${id} up`])
  expect(missing).toMatchObject([{ node: id }])
})
