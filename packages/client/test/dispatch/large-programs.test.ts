// The client sends large programs in fragments, waits for a running node, and hides stored and dropped replies from its callers.
import {
  type ClientReply,
  clientFrameTypes,
  COLLECTION_ID_BYTES,
  decodeClientFrame,
  decodeStoredReplyRequest,
  encodeLargeValueHead,
  encodeServerFrame,
  encodeStoredReplyRequest,
  FRAGMENT_BYTES,
  FragmentReceiver,
  FragmentSender,
  type Program,
  type ProgramSection,
  type ProgramStatus,
  type RawClient,
  serverFrameTypes,
  resultsByKey,
} from '@quorate/protocol'
import type { Connection } from '@quorate/runtime'
import { expect, it } from 'vitest'
import { connect } from '../../src/index.ts'
import { createFakeCluster } from '../support/fake-cluster.ts'
import { ending, open, refused } from '../support/scripted.ts'

type Response =
  | Omit<Extract<ClientReply, { type: 'answers' }>, 'requestId'>
  | ReturnType<typeof refused | typeof open>

const noBytes = new Uint8Array(0)
const readBack = encodeStoredReplyRequest({ action: 'read', id: new Uint8Array(COLLECTION_ID_BYTES).fill(7) })

function answer(status: ProgramStatus, reply: Uint8Array = noBytes, t = 5_000_000): Response {
  const result = { type: 'program', status, reply } as const
  return {
    type: 'answers',
    leaderTime: 5_000_000,
    answers: [{ type: 'applied', position: { epoch: 1, version: 1, t }, result }],
  }
}

/** Starts one node, which gives each program the next response as soon as it sees the request. Without a response, it stays silent. */
async function start(responses: Response[]) {
  const cluster = await createFakeCluster({ nodes: 1, shards: 1 })
  const { time } = cluster
  const seen = { programs: [] as ProgramSection[], bodies: [] as Uint8Array[], requestId: 0 }
  const respond = (bytes: Uint8Array, connection: Connection): boolean => {
    const frame = decodeClientFrame(bytes.slice())
    const request = frame.type === 'requests' ? frame.requests[0] : undefined
    if (request?.type !== 'program') return false
    seen.programs.push(request.section)
    seen.requestId = request.requestId
    const response = responses.shift()
    if (response !== undefined) connection.send(repliesFrame({ ...response, requestId: request.requestId }))
    return true
  }
  let current: Connection
  const receiver = new FragmentReceiver(Infinity, (head) => respond(head, current))
  cluster.intercept = (bytes, connection) => {
    current = connection
    if (bytes[0] !== clientFrameTypes.fragment) return respond(bytes, connection)
    const outcome = receiver.receive(bytes)
    if (typeof outcome !== 'string') seen.bodies.push(outcome.payload)
    return true
  }
  const cache = await time.until(connect(cluster.addresses, { runtime: cluster.runtime }))
  const run = (change: Partial<Program> = {}) =>
    (cache as unknown as RawClient).runProgram({
      key: Uint8Array.of(1),
      body: Uint8Array.of(9),
      isReadOnly: false,
      isLarge: true,
      ...change,
    })
  return { cluster, cache, time, seen, run, connection: () => current }
}

const repliesFrame = (...replies: ClientReply[]): Uint8Array =>
  encodeServerFrame({ type: 'replies', mapEpoch: 10, replies })

it('a large body and a large reply travel in fragments, unchanged', async () => {
  const { time, seen, run, connection } = await start([])
  const body = Buffer.alloc(5 * FRAGMENT_BYTES + 1, 'a body')
  const payload = Buffer.alloc(9 * FRAGMENT_BYTES, 'a reply')
  const running = run({ body })
  await time.run(100)
  const head = repliesFrame({ ...answer('replied'), requestId: seen.requestId })
  const frameType = serverFrameTypes.fragment
  new FragmentSender({
    frameType,
    fragmentBytes: FRAGMENT_BYTES,
    connection: connection(),
    timers: time.timers,
  }).add({ head, payload })
  const result = await time.until(running)
  expect([body.equals(seen.bodies[0] ?? noBytes), payload.equals(result?.reply ?? noBytes)]).toEqual([
    true,
    true,
  ])
})

it('a large program is sent once while its node sends keepalives, and again after the node falls silent', async () => {
  const { cluster, time, seen, run } = await start([])
  const running = ending(run())
  for (let second = 0; second < 40; second += 1) {
    await time.run(1_000)
    cluster.send(cluster.node(0), { type: 'replies', mapEpoch: 10, replies: [] })
  }
  expect(seen.programs).toHaveLength(1)
  await time.run(5_000)
  expect(seen.programs.map(({ attempt }) => attempt?.sequence)).toEqual([1, 1])
  expect(await time.until(running)).toEqual({ code: 'TIMEOUT', outcome: 'unknown' })
})

it('a program whose reply was dropped runs again under a new name', async () => {
  const { time, seen, run } = await start([answer('replyDropped'), answer('replied')])
  expect(await time.until(run())).toMatchObject({ status: 'replied' })
  expect(seen.programs.map(({ attempt }) => attempt?.sequence)).toEqual([1, 2])
})

it('a stored reply is read by a read-only program, and then released by a writing program', async () => {
  const reply = Uint8Array.of(4, 2)
  const { time, seen, run } = await start([
    answer('replyInRows', readBack),
    answer('replied', reply),
    answer('replied'),
  ])
  expect(await time.until(run())).toEqual({ type: 'program', status: 'replied', reply })
  await time.run(100)
  expect(
    seen.programs
      .slice(1)
      .map(({ body, attempt, isLarge }) => [
        decodeStoredReplyRequest(body)?.action,
        attempt === null,
        isLarge,
      ]),
  ).toEqual([
    ['read', true, true],
    ['release', false, true],
  ])
})

it('a stored reply that cannot be read fails as executed, unless the caller awaits it until the node answers again', async () => {
  const responses = [answer('replyInRows', readBack)]
  const { time, run } = await start(responses)
  const failure = await time.until(run().catch((error: unknown) => error))
  expect(failure).toMatchObject({
    outcome: 'unknown',
    message: expect.stringContaining('the command was executed'),
  })
  const patient = await start(responses)
  responses.push(answer('replyInRows', readBack))
  const running = patient.run({ awaitsReply: () => true })
  await patient.time.run(70_000)
  responses.push(answer('replied'), answer('replied'))
  expect(await patient.time.until(running)).toMatchObject({ status: 'replied' })
})

it('a leader with too little memory for the body cannot say that an earlier attempt did nothing', async () => {
  const body = new Uint8Array(FRAGMENT_BYTES + 1)
  const tooLarge = answer('tooLarge', noBytes, 0)
  const { time, run } = await start([refused('OVERLOADED'), tooLarge, open(), tooLarge])
  expect(await time.until(run({ body }))).toMatchObject({ status: 'tooLarge' })
  expect(await time.until(ending(run({ body })))).toEqual({ code: 'VALUE_TOO_LARGE', outcome: 'unknown' })
})

const largeValue = new Uint8Array(1_100_000)

it('a large set with a short timeout does not make other calls report a long outage', async () => {
  const { cluster, cache, time } = await start([])
  await time.until(cache.set('key', 1))
  await time.run(70_000)
  cluster.script = () => 'silent'
  const timedOut = await time.until(ending(cache.set('key', largeValue, { timeout: 100 })))
  expect(timedOut).toEqual({ code: 'TIMEOUT', outcome: 'unknown' })
  const reading = ending(cache.get('key'))
  await time.run(200)
  cluster.script = () => 'serve'
  expect(await time.until(reading)).toEqual({ ok: 1 })
})

/** Starts a node whose key has the head of a large value. */
async function startWithHead(responses: Response[]) {
  const started = await start(responses)
  const id = new Uint8Array(COLLECTION_ID_BYTES)
  const bytes = encodeLargeValueHead({ id, length: 2e6, pageBytes: 2e6, pageLength: 1e6, textAt: 0 })
  started.cluster.group(1).entries.set('key', { version: 1, value: { type: 'bytes', bytes } })
  return started
}

it('a final refusal of a large read fails all of its readers without another program', async () => {
  const tooLarge = answer('tooLarge', Buffer.from('OOM the node has too little memory'))
  const { cache, time, seen } = await startWithHead([tooLarge, tooLarge, tooLarge])
  const ended = await time.until(Promise.all([1, 2, 3].map(() => ending(cache.get('key')))))
  expect(ended).toEqual([1, 2, 3].map(() => ({ code: 'VALUE_TOO_LARGE', outcome: 'not-done' })))
  expect(seen.programs).toHaveLength(1)
})

it('each reader of a large value waits until its own deadline, and reports why the node refused', async () => {
  const { cluster, cache, time } = await startWithHead(
    Array.from({ length: 100 }, () => refused('OVERLOADED')),
  )
  const { clock } = cluster.runtime
  const startedAt = clock.monotonicMs()
  const ended = [1_000, 500, 2_000].map(async (timeout) => ({
    ...(await ending(cache.get('key', { timeout }))),
    isOnTime: Math.abs(clock.monotonicMs() - startedAt - timeout) < 100,
  }))
  expect(await time.until(Promise.all(ended))).toEqual(
    ended.map(() => ({ code: 'OVERLOADED', outcome: 'not-done', isOnTime: true })),
  )
})

it.each(['a timeout', 'an abort', 'a close'])(
  'setMany sends a shard one large value at a time, so %s leaves only one outcome unknown',
  async (end) => {
    const { cache, time, seen } = await start([])
    const controller = new AbortController()
    const entries = ['a', 'b', 'c'].map((key) => [key, largeValue] as const)
    const writing = resultsByKey(cache.setMany(entries, { timeout: 1_000, signal: controller.signal }))
    await time.run(500)
    if (end === 'an abort') controller.abort()
    if (end === 'a close') await time.until(cache.close())
    expect([...(await time.until(writing)).values()]).toMatchObject(
      ['unknown', 'not-done', 'not-done'].map((outcome) => ({ outcome })),
    )
    expect(seen.programs).toHaveLength(1)
  },
)
