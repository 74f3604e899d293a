// The calls that the run `large-calls` measures.
import assert from 'node:assert/strict'
import type { JobBacklog } from '@quorate/harness'
import type { Redis } from 'ioredis'
import { MIB } from '../../systems/system.ts'

export interface StepContext {
  readonly redis: Redis
  /** Opens a further connection to the same database. */
  readonly connect: () => Redis
  readonly backlog: JobBacklog
  readonly jobs: number
  readonly jobBytes: number
}

export interface Step {
  /** Fills the database. */
  readonly prepare?: (context: StepContext) => Promise<unknown>
  /** Makes the measured call, and throws if its result is wrong. It may resolve with a remark. */
  readonly run: (context: StepContext) => Promise<string | void>
}

const MEMBER_BYTES = 1_000
const SMALL_MEMBER_BYTES = 60
const AT_ONCE = 10

const members = (count: number, bytes: number, from = 0): string[] =>
  Array.from({ length: count }, (_, at) => String(from + at).padEnd(bytes, 'x'))
const countFor = (mebibytes: number, bytes: number): number => Math.floor((mebibytes * MIB) / bytes)

async function push(redis: Redis, key: string, mebibytes: number): Promise<void> {
  const count = countFor(mebibytes, MEMBER_BYTES)
  assert.equal(await redis.call('RPUSH', [key, ...members(count, MEMBER_BYTES)]), count)
}

const write = (mebibytes: number): Step => ({ run: ({ redis }) => push(redis, 'list', mebibytes) })

function reply(mebibytes: number): Step {
  const count = countFor(mebibytes, SMALL_MEMBER_BYTES)
  return {
    prepare: async ({ redis }) => {
      for (let from = 0; from < count; from += 10_000)
        await redis.call('RPUSH', [
          'list',
          ...members(Math.min(10_000, count - from), SMALL_MEMBER_BYTES, from),
        ])
    },
    run: async ({ redis }) => assert.equal((await redis.lrangeBuffer('list', 0, -1)).length, count),
  }
}

/** Makes the call on ten connections at once. A refusal that names its limit is no failure. */
const atOnce = (
  call: (redis: Redis, index: number) => Promise<unknown>,
  prepare?: Step['prepare'],
): Step => ({
  ...(prepare && { prepare }),
  run: async ({ connect }) => {
    const clients = Array.from({ length: AT_ONCE }, connect)
    const results = await Promise.allSettled(clients.map(call))
    for (const client of clients) client.disconnect()
    const errors = results.flatMap((result) => (result.status === 'rejected' ? [String(result.reason)] : []))
    const limits = errors.map((error) => /\(limit: (\w+)\)/.exec(error)?.[1] ?? assert.fail(error))
    return limits.length === 0 ? undefined : `${limits.length} refused: ${[...new Set(limits)].join()}`
  },
})

const removal = (remove: (backlog: JobBacklog) => Promise<void>): Step => ({
  prepare: ({ backlog, jobs, jobBytes }) => backlog.add(jobs, jobBytes),
  run: async ({ backlog }) => {
    await remove(backlog)
    assert.equal(await backlog.count(), 0)
  },
})

export const steps: Readonly<Record<string, Step>> = {
  'write-1.8': write(1.8),
  'write-18': write(18),
  'reply-6': reply(6),
  'reply-60': reply(60),
  'ten-writes-4': atOnce((redis, index) => push(redis, `list-${index}`, 4)),
  'ten-writes-18': atOnce((redis, index) => push(redis, `list-${index}`, 18)),
  'ten-writes-30': atOnce((redis, index) => push(redis, `list-${index}`, 30)),
  'ten-replies-6': atOnce(
    (redis) => redis.lrangeBuffer('list', 0, -1).then(({ length }) => length),
    reply(6).prepare,
  ),
  'ten-replies-60': atOnce(
    (redis) => redis.lrangeBuffer('list', 0, -1).then(({ length }) => length),
    reply(60).prepare,
  ),
  drain: removal((backlog) => backlog.drain()),
  obliterate: removal((backlog) => backlog.obliterate()),
  'remove-on-complete': {
    prepare: async ({ backlog, jobs, jobBytes }) => {
      await backlog.add(jobs, jobBytes)
      await backlog.complete(jobs)
    },
    run: async ({ backlog, jobBytes }) => {
      await backlog.add(1, jobBytes, { removeOnComplete: 1 })
      await backlog.complete(1)
      assert.equal(await backlog.count(), 1)
    },
  },
}
