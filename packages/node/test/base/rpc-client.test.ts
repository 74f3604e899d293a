// Questions to other nodes: which answer counts, and when a request ends without one.
import type { DirId, PeerFrame } from '@quorate/protocol'
import { VirtualTime } from '@quorate/runtime'
import { expect, it } from 'vitest'
import { RpcClient } from '../../src/base/rpc-client.ts'
import { CancellableTimeouts } from '../../src/base/timeouts.ts'

const TIMEOUT_MS = 100
const frameOf = (requestId: number): PeerFrame => ({ type: 'operate', requestId, json: '' })

/** In the boot 0 the first request has the id 1. */
function start(boot = 0) {
  const time = new VirtualTime()
  const waits = new CancellableTimeouts(time.timers)
  const sent: [DirId, PeerFrame][] = []
  const rpc = new RpcClient<string>({ send: (node, frame) => void sent.push([node, frame]) }, waits, boot)
  return { time, waits, sent, rpc }
}

it('an RPC request takes the first answer that has its id and comes from a node that was asked', async () => {
  const { rpc, sent } = start()
  const reply = rpc.request(['a', 'b'], TIMEOUT_MS, frameOf)
  expect(sent).toEqual([
    ['a', frameOf(1)],
    ['b', frameOf(1)],
  ])
  rpc.handleResponse('c', 1, 'not asked')
  rpc.handleResponse('a', 2, 'to another question')
  rpc.handleResponse('b', 1, 'first')
  rpc.handleResponse('a', 1, 'second')
  expect(await reply).toEqual({ from: 'b', answer: 'first' })
})

it('an RPC request times out, and its late answer is not taken for the answer to the next request', async () => {
  const { rpc, time } = start()
  expect(await time.until(rpc.request(['a'], TIMEOUT_MS, frameOf))).toBe(null)
  expect(time.nowMs).toBe(TIMEOUT_MS)
  const next = rpc.request(['a'], TIMEOUT_MS, frameOf)
  rpc.handleResponse('a', 1, 'late')
  expect(await time.until(next)).toBe(null)
})

it("an answer meant for the node's previous process is not taken for the answer to a new request", async () => {
  const { rpc, time } = start(1)
  const reply = rpc.request(['a'], TIMEOUT_MS, frameOf)
  rpc.handleResponse('a', 1, 'to the process before')
  expect(await time.until(reply)).toBe(null)
})

it('all pending RPC requests end at once when the node stops', async () => {
  const { rpc, waits } = start()
  const replies = ['a', 'b'].map((node) => rpc.request([node], TIMEOUT_MS, frameOf))
  waits.close()
  expect(await Promise.all(replies)).toEqual([null, null])
})

it.each([2 ** 21 - 1, 2 ** 21, 2 ** 32])('request ids stay distinct safe integers in boot %i', (boot) => {
  const ids: number[] = []
  for (const { rpc } of [start(boot), start(boot + 1)])
    for (const node of ['a', 'b'])
      void rpc.request([node], TIMEOUT_MS, (id) => {
        ids.push(id)
        return frameOf(id)
      })
  expect(new Set(ids.filter(Number.isSafeInteger)).size).toBe(4)
})
