import { expect, it } from 'vitest'
import type { ReadCallbacks } from '../../src/shard/execute-read.ts'
import { CONCURRENT_SCANS_MAX, ScanQueue } from '../../src/shard/scan-queue.ts'

function endings(): ReadCallbacks & { readonly heard: string[] } {
  const heard: string[] = []
  return {
    heard,
    answers: () => void heard.push('answers'),
    tick: () => void heard.push('tick'),
    refused: (code) => void heard.push(code),
  }
}

it('only a few scans run at a time, and a waiting scan starts whenever a running scan ends in any way', () => {
  const queue = new ScanQueue()
  const end = endings()
  const begun: ReadCallbacks[] = []
  for (let scan = 0; scan < 10; scan += 1) queue.enqueue(end, (place) => void begun.push(place))
  expect([begun.length, queue.count]).toEqual([CONCURRENT_SCANS_MAX, 10 - CONCURRENT_SCANS_MAX])
  begun[0]?.answers([])
  begun[1]?.tick(5)
  begun[2]?.refused('REPLICA_STOPPED')
  expect([begun.length, queue.count]).toEqual([CONCURRENT_SCANS_MAX + 3, 7 - CONCURRENT_SCANS_MAX])
  expect(end.heard).toEqual(['answers', 'tick', 'REPLICA_STOPPED'])
})

it('thousands of queued scans that end synchronously all complete', () => {
  const queue = new ScanQueue()
  const end = endings()
  const begun: ReadCallbacks[] = []
  for (let scan = 0; scan < CONCURRENT_SCANS_MAX; scan += 1)
    queue.enqueue(end, (place) => void begun.push(place))
  for (let scan = 0; scan < 4_096; scan += 1) queue.enqueue(end, (place) => place.answers([]))
  expect(end.heard).toEqual([])
  begun[0]?.answers([])
  expect(end.heard).toHaveLength(4_097)
  expect(queue.count).toBe(0)
})
