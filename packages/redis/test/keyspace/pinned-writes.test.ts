// A lock in a full shard is refused with OOM only if it was not taken.
import { QuorateError } from '@quorate/client'
import { ABORT_IF_REFUSED } from '@quorate/protocol'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { writePinned } from '../../src/keyspace/pinned-writes.ts'
import type { Store } from '../../src/keyspace/store.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

it.each([
  ['not-done', /^OOM .* nothing was done$/],
  ['unknown', /^the deadline passed$/],
] as const)(
  'a pinned write to a full shard that ends as %s reports that outcome',
  async (outcome, message) => {
    const shards = [{ group: 1, role: 'leader', pinnedBytes: 1_000, bytesMax: 10_000 }]
    const store = {
      status: async () => [{ status: { shards } }],
      shardMap: () => ({ slots: Array(16_384).fill(1) }),
    }
    let reason: unknown
    const write = ({ signal }: { signal: AbortSignal }) =>
      new Promise((_, reject) => {
        signal.addEventListener('abort', () => {
          reason = signal.reason
          reject(new QuorateError('TIMEOUT', outcome, 'the deadline passed'))
        })
      })
    const ended = writePinned(store as unknown as Store, Buffer.from('lock'), write).catch(
      (error: Error) => error.message,
    )
    await vi.advanceTimersByTimeAsync(500)
    expect([await ended, reason]).toEqual([expect.stringMatching(message), ABORT_IF_REFUSED])
  },
)
