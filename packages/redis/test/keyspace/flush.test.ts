// FLUSHDB with several batches of deletes in flight.
import { requireAllKeys } from '@quorate/protocol'
import { QuorateError } from '@quorate/client'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { modelClient } from '../support/model-client.ts'
import { ModelStore } from '../support/model-store.ts'

/** Starts a flush of three batches, whose deletes end only when the test says so. */
async function startFlush() {
  const store = new ModelStore()
  store.write(Array.from({ length: 2_500 }, (_, at) => [`key:${at}`, 1]))
  const batches: { readonly size: number; readonly end: (result: boolean | QuorateError) => void }[] = []
  store.delMany = (keys) =>
    new Promise<Map<Buffer, boolean | QuorateError>>((resolve) => {
      batches.push({ size: keys.length, end: (result) => resolve(new Map(keys.map((key) => [key, result]))) })
    }).then(requireAllKeys)
  const replies: unknown[] = []
  void modelClient(store)
    .send('flushdb')
    .then((reply) => replies.push(reply))
  await nextTurn()
  const end = async (batch: number, result: boolean | QuorateError): Promise<void> => {
    batches[batch]?.end(result)
    await nextTurn()
  }
  return { sizes: () => batches.map(({ size }) => size), end, replies }
}

it('a flush keeps two batches in flight, and replies after the last has ended', async () => {
  const { sizes, end, replies } = await startFlush()
  expect(sizes()).toEqual([1_000, 1_000])
  await end(0, true)
  await end(1, true)
  expect([sizes(), replies]).toEqual([[1_000, 1_000, 500], []])
  await end(2, true)
  expect(replies).toEqual(['OK'])
})

it('a failed flush starts no more deletes, and replies only after those in flight have ended (rule 33)', async () => {
  const { sizes, end, replies } = await startFlush()
  await end(0, new QuorateError('TIMEOUT', 'not-done', 'no leader'))
  expect(replies).toEqual([])
  await end(1, true)
  expect([sizes().length, replies]).toEqual([2, [expect.stringMatching(/a part may have been done$/)]])
})
