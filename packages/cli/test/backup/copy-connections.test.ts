// Connections for backups: what keeps a node from answering is reported in words, and nobody waits for ever.
import {
  type CopyAnswer,
  decodeClientFrame,
  emptyShardMap,
  encodeServerFrame,
  FEATURE_COPIES,
  type ServerFrame,
} from '@quorate/protocol'
import type { ConnectionHandlers, Network } from '@quorate/runtime'
import { afterEach, expect, test, vi } from 'vitest'
import { CopyConnectionPool } from '../../src/backup/copy-connections.ts'

afterEach(() => void vi.useRealTimers())

const raise = { type: 'raise', group: 1, ahead: 0 } as const
const clusterId = 'a'.repeat(32)

/** A node that reports these features, and answers requests with what `answer` returns; null for silence. */
function lines(
  features: number,
  answer: (requestId: number) => ServerFrame | 'cut' | null,
  wanted: string = clusterId,
) {
  const stop = new AbortController()
  let dials = 0
  const dial = (_: string, handlers: ConnectionHandlers) => {
    dials += 1
    const say = (frame: ServerFrame): void => queueMicrotask(() => handlers.frame(encodeServerFrame(frame)))
    queueMicrotask(() => handlers.opened?.())
    return {
      remote: 'n2',
      bufferedBytes: 0,
      close: () => undefined,
      send: (bytes: Uint8Array) => {
        const frame = decodeClientFrame(bytes)
        const map = emptyShardMap(clusterId)
        if (frame.type === 'hello' && (frame.clusterId ?? clusterId) !== clusterId)
          say({ type: 'unwelcome', code: 'WRONG_CLUSTER', message: 'this node belongs to another cluster' })
        else if (frame.type === 'hello')
          say({ type: 'welcome', protocol: 1, clusterId, node: 'n2', boot: 1, features, map })
        const reply = frame.type === 'copy' ? answer(frame.requestId) : null
        if (reply === 'cut') queueMicrotask(() => handlers.closed('reset'))
        else if (reply !== null) say(reply)
      },
    }
  }
  const network: Network = { dial, listen: () => expect.fail('nobody listens') }
  const first = { ...emptyShardMap(wanted), epoch: 3 }
  return { lines: new CopyConnectionPool(network, () => first, stop.signal), stop, dials: () => dials }
}

const ended: CopyAnswer = { type: 'ended' }

test('a copy request to an older node fails with a message that names the node to upgrade', async () => {
  const { lines: requested } = lines(FEATURE_COPIES - 1, () => null)
  const answer = await requested.request('n2:7400', raise)
  expect(answer).toMatchObject({
    code: 'MIXED_VERSIONS',
    message: expect.stringContaining('n2 must be upgraded first'),
  })
})

test('a cut connection fails its request, and the next request reconnects', async () => {
  const answers: (ServerFrame | 'cut')[] = ['cut']
  const { lines: requested, dials } = lines(
    FEATURE_COPIES,
    (requestId) => answers.shift() ?? { type: 'copied', requestId, answer: ended },
  )
  expect(await requested.request('n2:7400', raise)).toMatchObject({ code: 'CANNOT_CONNECT' })
  expect(await requested.request('n2:7400', raise)).toEqual(ended)
  expect(await requested.request('n2:7400', raise)).toEqual(ended)
  expect(dials()).toBe(2)
})

test('a request to a silent node times out, and an interruption aborts a pending request', async () => {
  vi.useFakeTimers()
  const { lines: requested, stop } = lines(FEATURE_COPIES, () => null)
  const silent = requested.request('n2:7400', raise)
  await vi.advanceTimersByTimeAsync(30_000)
  expect(await silent).toMatchObject({ code: 'TIMEOUT' })
  const interrupted = requested.request('n2:7400', raise)
  await vi.advanceTimersByTimeAsync(10)
  stop.abort()
  expect(await interrupted).toMatchObject({ code: 'ABORTED' })
})

test('no request is sent to a node of another cluster that has taken over a known address', async () => {
  const answer = vi.fn<(requestId: number) => ServerFrame>((requestId) => ({
    type: 'copied',
    requestId,
    answer: ended,
  }))
  const { lines: requested } = lines(FEATURE_COPIES, answer, 'b'.repeat(32))
  expect(await requested.request('n2:7400', raise)).toMatchObject({ code: 'WRONG_CLUSTER' })
  expect(answer).not.toHaveBeenCalled()
})

test('the copy connections adopt the newest shard map that any node sends', async () => {
  const map = { ...emptyShardMap(clusterId), epoch: 4 }
  const { lines: requested } = lines(FEATURE_COPIES, () => ({ type: 'map', map }))
  expect(requested.map().epoch).toBe(3)
  void requested.request('n2:7400', raise)
  await vi.waitFor(() => expect(requested.map().epoch).toBe(4))
  requested.close()
})
