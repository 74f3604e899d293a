// Commands that a client sends without waiting happen in its order for each key, and are answered in its order.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { newClient } from '../../src/context.ts'
import { requestOf } from '../../src/dispatch/execute-command.ts'
import { Job } from '../../src/dispatch/job.ts'
import { Pipeline } from '../../src/dispatch/pipeline.ts'
import type { PortReply } from '../../src/protocol/reply.ts'

const turn = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve))

const slotOf = (key: Job['key']): number => (typeof key === 'number' ? key : Number(key === 'c'))

/** Feeds a pipeline as a connection does. Resolves with the replies, of which each has `replyBytes`. */
async function through(
  keys: readonly Job['key'][],
  run: (at: number) => Promise<PortReply>,
  replyBytes = 1,
): Promise<PortReply[]> {
  const replies: PortReply[] = []
  const pipeline: Pipeline = new Pipeline({
    start: (job) => void run(job.number - 1).then((reply) => pipeline.finish(job, reply)),
    send: (reply) => {
      replies.push(reply)
      return replyBytes
    },
  })
  for (const key of keys) {
    const job = new Job(requestOf([]), key === null ? 'barrier' : 'key', newClient(1, 'test', 0), key)
    Object.assign(job, { slot: slotOf(key) })
    for (; !pipeline.hasCapacity || !pipeline.admits(job); await turn()) pipeline.advance()
    pipeline.add(job)
  }
  for (; pipeline.inFlight > 0; await turn()) pipeline.advance()
  return replies
}

it('the pipeline keeps the order within each key and slot, and no command overtakes a command of wider scope', async () => {
  const command = fc.record({ key: fc.option(fc.constantFrom('a', 'b', 'c', 0, 0, 1)), turns: fc.nat(4) })
  await fc.assert(
    fc.property(fc.array(command, { maxLength: 12 }), async (commands) => {
      const ended: number[] = []
      const before: (readonly number[])[] = []
      const answered = await through(
        commands.map(({ key }) => key),
        async (at) => {
          before[at] = [...ended]
          for (let left = commands[at]?.turns ?? 0; left > 0; left -= 1) await turn()
          ended.push(at)
          return at
        },
      )
      expect(answered).toEqual(commands.map((_, at) => at))
      for (const [at, { key }] of commands.entries()) {
        const needed = commands.flatMap((other, index) =>
          index < at &&
          (key === null ||
            other.key === null ||
            other.key === key ||
            slotOf(other.key) === key ||
            slotOf(key) === other.key)
            ? index
            : [],
        )
        expect(before[at]).toEqual(expect.arrayContaining(needed))
      }
    }),
    { numRuns: 500 },
  )
})

it('a job that has its reply can neither finish again nor be sent again', () => {
  const pipeline = new Pipeline({ start: () => undefined, send: () => 1 })
  const job = new Job(requestOf([]), 'key', newClient(1, 'test', 0), 'a')
  pipeline.add(job)
  expect(() => pipeline.finish(job, 1)).toThrow('job 1 is ready')
  pipeline.advance()
  pipeline.finish(job, 1)
  expect(() => pipeline.finish(job, 2)).toThrow('job 1 is finished')
  expect(() => pipeline.requeue(job)).toThrow('job 1 is finished')
})

it('the pipeline runs fewer commands at a time if their replies are large', async () => {
  const mostWith = async (replyBytes: number, commands: number): Promise<number> => {
    let [underWay, most] = [0, 0]
    const run = async (): Promise<number> => {
      underWay += 1
      most = Math.max(most, underWay)
      await turn()
      underWay -= 1
      return 1
    }
    await through(
      Array.from({ length: commands }, (_, at) => String(at)),
      run,
      replyBytes,
    )
    return most
  }
  expect(await mostWith(10, 5_000)).toBe(256)
  expect(await mostWith(1_048_576, 100)).toBe(16)
  expect(await mostWith(64 * 1_048_576, 100)).toBe(16)
})
