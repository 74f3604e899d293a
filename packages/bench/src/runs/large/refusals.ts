// Sends the calls that exceed a limit, and checks that each is refused by name, changes nothing and leaves all nodes alive.
import { isDeepStrictEqual } from 'node:util'
import { Redis } from 'ioredis'
import { thisBuild } from '../../quorate/build.ts'
import { QuorateSystem, SHARD_BYTES_MIN } from '../../systems/quorate.ts'
import { MIB, withClient } from '../../systems/system.ts'
import { MemoryPeak } from '../full/memory-peak.ts'
import { ResultTable } from '../result-table.ts'
import { ARGUMENT_BYTES, type CallBeyondLimit, type CallContext } from './beyond-limits.ts'
import { inContainer } from './container.ts'

const HEADER = ['call', 'limit', 'ms', 'peak MiB', 'error']
const FULL_MEMORY_MIB = 2_048
const CLUSTERS = [
  { evicts: false, maxBytes: 4_096 * MIB, port: 'redis' },
  { evicts: true, maxBytes: 2 * SHARD_BYTES_MIN, port: 'redis-cluster' },
] as const
const ADVICE = { memory: 'more memory', 'max-bytes': '--max-bytes' }

interface Refusal {
  /** Null if the call succeeded, or if its error names no limit. */
  readonly limit: string | null
  readonly message: string
}

/** Returns the failures. `containerMib` is the memory limit of each node, if any. */
export async function checkRefusals(
  calls: readonly (readonly [name: string, call: CallBeyondLimit])[],
  containerMib: number | undefined,
  directory: string,
): Promise<string[]> {
  const share = Math.min(1, (containerMib ?? Infinity) / FULL_MEMORY_MIB)
  const table = new ResultTable(HEADER)
  const failures: string[] = []
  for (const { evicts, maxBytes, port } of CLUSTERS) {
    const chosen = calls.filter(([, { isEvictable = false }]) => isEvictable === evicts)
    if (chosen.length === 0) continue
    const nodes = await QuorateSystem.createCache({
      build: thisBuild(),
      directory,
      nodes: 3,
      maxBytes,
      ports: ['http', port],
    })
    // Without reconnection, a call fails if the node ends its connection.
    const redis = new Redis(`redis://${nodes.machine('n1').address(port).listen}`, {
      lazyConnect: true,
      retryStrategy: () => null,
    })
    try {
      await nodes.startNodes(inContainer(containerMib, directory))
      await withClient(nodes, async (native) => {
        // The first write of a client opens a session, which would count as a change.
        await Promise.all([redis.set('value', ''), native.write('value', Buffer.of(0))])
        for (const [name, call] of chosen) {
          const { refusal, ms, peakBytes, faults } = await observe(nodes, call, { redis, native, share })
          table.add(name, refusal.limit ?? '-', ms, peakBytes / MIB, refusal.message)
          if (peakBytes > (containerMib ?? Infinity) * MIB) faults.push('a node exceeded its memory limit')
          failures.push(...faults.map((fault) => `${name}: ${fault}`))
        }
      })
    } finally {
      redis.disconnect()
      await nodes.kill()
    }
  }
  table.print('one call beyond each limit, on three nodes')
  return failures
}

async function observe(
  nodes: QuorateSystem,
  call: CallBeyondLimit,
  context: CallContext,
): Promise<{ refusal: Refusal; ms: number; peakBytes: number; faults: string[] }> {
  await call.prepare?.(context)
  const before = await nodes.contents()
  const peak = new MemoryPeak(nodes.machines)
  const startedAtMs = performance.now()
  const refusal = await call.call(context).then(() => ({ limit: null, message: 'succeeded' }), refusalOf)
  const ms = performance.now() - startedAtMs
  peak.stop()
  const faults = faultsOf(refusal, call, context.share)
  if (!isDeepStrictEqual(await nodes.contents(), before)) faults.push('the call changed a shard')
  for (const { name, pid } of nodes.machines) if (pid === null) faults.push(`${name} has died`)
  return { refusal, ms, peakBytes: peak.take(), faults }
}

function refusalOf({ message, code }: NodeJS.ErrnoException): Refusal {
  return { limit: code ?? /\(limit: (\w+)\)/.exec(message)?.[1] ?? null, message }
}

function faultsOf({ limit, message }: Refusal, call: CallBeyondLimit, share: number): string[] {
  // A small node may run out of memory for the call before the call reaches its limit.
  if (share < 1 && limit === 'script_memory' && message.includes(ADVICE.memory)) return []
  const exceedsArguments = (call.argumentBytes ?? 0) >= share * ARGUMENT_BYTES
  const expected = exceedsArguments && call.limit !== 'VALUE_TOO_LARGE' ? 'argument_bytes' : call.limit
  if (limit !== expected) return [`expected a refusal that names ${expected}, but got: ${message}`]
  const setting = exceedsArguments ? 'memory' : call.setting
  // Memory beyond 2 GiB raises no limit.
  if (setting === undefined || (setting === 'memory' && share === 1)) return []
  return message.includes(ADVICE[setting]) ? [] : [`the error does not advise "${ADVICE[setting]}"`]
}
