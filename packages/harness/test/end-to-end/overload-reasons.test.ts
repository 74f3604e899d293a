// What a program reads when real nodes answer `OVERLOADED`, and what these nodes count.
import type { QuorateError } from '@quorate/client'
import { type OverloadReason, overloadReasons } from '@quorate/protocol'
import { beforeAll, expect, test } from 'vitest'
import { NearWorld, type Program } from '../support/near-world.ts'

let near: NearWorld
let program: Program

beforeAll(async () => {
  near = await NearWorld.start({ maxBytes: 13 * 2 ** 20 })
  program = await near.program()
  // The shard serves its slots a moment after it has a leader.
  await near.wait(program.cache.set('first', 1))
})

const counted = (reason: OverloadReason): number =>
  near.cluster.machines.reduce((sum, machine) => sum + (machine.metrics()?.overloads[reason] ?? 0), 0)

async function failuresOf(operations: Promise<unknown>[]): Promise<QuorateError[]> {
  const ends = await near.wait(Promise.allSettled(operations))
  return ends.flatMap((end) => (end.status === 'rejected' ? [end.reason as QuorateError] : []))
}

test('the metrics list every overload reason with a count of 0 before it occurs', () => {
  for (const machine of near.cluster.machines)
    expect(machine.metrics()?.overloads).toEqual(
      Object.fromEntries(Object.keys(overloadReasons).map((reason) => [reason, 0])),
    )
})

test('a write with evict: false beyond a tenth of its quota fails with the reason and the remedy', async () => {
  const pin = (key: string) => program.cache.set(key, new Uint8Array(900_000), { evict: false, timeout: 100 })
  await near.wait(pin('fits'))
  expect(await failuresOf([pin('too much')])).toMatchObject([
    {
      code: 'OVERLOADED',
      outcome: 'not-done',
      message: expect.stringMatching(
        /answered OVERLOADED: .* tenth of their shard's share of the size limit.* \(protected_entries\)$/,
      ) as string,
      hint: overloadReasons.protected_entries.advice,
    },
  ])
  expect(counted('protected_entries')).toBeGreaterThan(0)
})

test('a read of too many large values is counted as read_too_large, and succeeds in parts', async () => {
  const keys = ['a', 'b', 'c', 'd', 'e']
  for (const key of keys) await near.wait(program.cache.set(key, new Uint8Array(1_000_000)))
  expect((await near.wait(program.cache.getMany(keys))).size).toBe(5)
  expect(counted('read_too_large')).toBe(1)
})

test('a client that has waited too long in the fair queue is refused with the reason fair_share', async () => {
  // Without a size limit, as eviction would refuse these writes first. With one shard, they would wait in the client's write window.
  near = await NearWorld.start({ shards: 6 })
  program = await near.program()
  const keys = Array.from({ length: 60 }, (_, at) => `large:${at}`)
  await near.wait(program.cache.setMany(keys.map((key) => [key, 1])))
  const other = await near.program()
  await near.wait(other.cache.getMany(keys.map((key) => `other:${key}`)))
  for (const machine of near.cluster.machines) machine.setDiskLatency(200, 200)
  const writes: Promise<unknown>[] = []
  const write = () => program.cache.set(keys[writes.length], new Uint8Array(500_000), { timeout: 1_400 })
  while (writes.push(write()) < keys.length) await near.pass(0.1)
  const ended = Promise.allSettled(writes)
  // A client that is alone gets a larger quota.
  for (let ms = 0; ms < 1_400; ms += 100) {
    await near.wait(
      other.cache.getMany(
        keys.map((key) => `other:${key}`),
        { consistency: 'lease' },
      ),
    )
    await near.pass(100)
  }
  await near.wait(ended)
  const messages = (await failuresOf(writes)).map(({ message }) => message)
  expect(messages).toContainEqual(
    expect.stringContaining('this client has exceeded its fair share (fair_share)'),
  )
  expect(counted('fair_share')).toBeGreaterThan(0)
})
