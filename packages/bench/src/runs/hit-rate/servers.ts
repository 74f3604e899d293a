// Replays a trace against a real node or Valkey, each limited to a number of entries.
import { waitFor } from '@quorate/harness'
import { type CacheClient, writerOf } from '../../load/cache-client.ts'
import { KEY_BYTES } from '../../load/keys.ts'
import type { Build } from '../../quorate/build.ts'
import { QuorateSystem, SHARD_BYTES_MIN } from '../../systems/quorate.ts'
import { RedisSystem } from '../../systems/redis.ts'
import { withClient } from '../../systems/system.ts'
import { entryBytes } from '../full/loads.ts'
import { replay, type ReplayResult, type ReplayTarget } from './replay.ts'
import type { Trace } from './trace-file.ts'

const VALUE_BYTES_MIN = 128
/** A cache of 650,000 entries has this many in each slot. Hash tags give a small cache the same density, which eviction may depend on. */
const ENTRIES_PER_SLOT = 40
/** A replay replaces the whole cache within seconds. With the usual checkpoints, most entries would stay in memory as pending changes. */
const CHECKPOINTS_PER_CACHE = 64
/** The replay waits for eviction while a node holds more than this multiple of its capacity. */
const OVERSHOOT_MAX = 1.01
const EVICTION_TIMEOUT_MS = 1_000
/** Large enough that the entries, and not the buffers of clients, decide when Valkey evicts. */
const VALKEY_VALUE_BYTES = 4_000
/** Valkey's LRU counts seconds and its LFU minutes. At this speed, a replay of seconds takes half an hour on Valkey's clock. */
const VALKEY_CLOCK_SPEED = 500

export interface ReplayPlan {
  readonly trace: Trace
  readonly capacity: number
  readonly directory: string
}

/** Runs one node with one shard. Its `--memory` is `memoryFraction` times its size limit. */
export async function replayOnNode(
  plan: ReplayPlan,
  build: Build,
  memoryFraction: number,
): Promise<ReplayResult> {
  const { trace, capacity, directory } = plan
  const overheadBytes = entryBytes(0) - KEY_BYTES + nameOf(0, capacity).length
  const valueBytes = Math.max(VALUE_BYTES_MIN, Math.ceil(SHARD_BYTES_MIN / capacity) - overheadBytes)
  const maxBytes = capacity * (overheadBytes + valueBytes)
  const node = await QuorateSystem.createCache({ build, directory, nodes: 1, shards: 1, maxBytes })
  const regulate = async (): Promise<number> => {
    let entries = 0
    await waitFor(async () => {
      entries = await node.entries()
      return entries <= capacity * OVERSHOOT_MAX ? true : null
    }, EVICTION_TIMEOUT_MS)
    return entries
  }
  try {
    await node.startNodes({
      flags: {
        memory: Math.round(maxBytes * memoryFraction),
        'checkpoint-log-bytes': Math.round(maxBytes / CHECKPOINTS_PER_CACHE),
        'checkpoint-ms-min': 10,
      },
    })
    return await withClient(node, (client) =>
      replay(trace, capacity, { access: accessOf(client, valueBytes, capacity), regulate }),
    )
  } finally {
    await node.kill()
  }
}

/** `fakeTimeLibrary` is the path of libfaketime. */
export async function replayOnValkey(
  { trace, capacity, directory }: ReplayPlan,
  policy: 'lru' | 'lfu',
  fakeTimeLibrary: string,
): Promise<ReplayResult> {
  const valkey = await RedisSystem.start('valkey', directory, {
    flags: { 'maxmemory-policy': `allkeys-${policy}`, hz: 500 },
    environment: {
      LD_PRELOAD: fakeTimeLibrary,
      FAKETIME: `+0 x${VALKEY_CLOCK_SPEED}`,
      FAKETIME_DONT_FAKE_MONOTONIC: '1',
    },
  })
  // Valkey limits only bytes, so its limit is corrected after each batch by half of the difference in entries.
  let limitBytes: number | undefined
  const regulate = async (): Promise<number> => {
    const entries = await valkey.entries()
    if (limitBytes === undefined && entries < capacity) return entries
    limitBytes =
      (limitBytes ?? (await valkey.countedBytes())) + ((capacity - entries) * VALKEY_VALUE_BYTES) / 2
    await valkey.limitMemory(limitBytes)
    return entries
  }
  try {
    return await withClient(valkey, (client) =>
      replay(trace, capacity, { access: accessOf(client, VALKEY_VALUE_BYTES, capacity), regulate }),
    )
  } finally {
    await valkey.kill()
  }
}

function accessOf(client: CacheClient, valueBytes: number, capacity: number): ReplayTarget['access'] {
  const write = writerOf(client, valueBytes)
  return async (key) => {
    const name = nameOf(key, capacity)
    if (await client.read(name)) return true
    await write(name)
    return false
  }
}

/** Returns names of equal length. The number is scrambled, so that the order of the keys on disk says nothing about their age. */
function nameOf(key: number, capacity: number): string {
  const scrambled = Math.imul(key, 0x85eb_ca6b) >>> 0
  const tag = (scrambled >>> 8) % Math.ceil(capacity / ENTRIES_PER_SLOT)
  return `{${hex(tag)}}${hex(scrambled)}`
}

const hex = (number: number): string => number.toString(16).padStart(8, '0')
