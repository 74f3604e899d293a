// The cluster for the fairness benchmark (`run shares`). Its nodes all run the same build and require tokens. Node n2 leads the last shard,
// and n1 leads all the others.
import { connect } from '@quorate/client'
import { cpuMsOf } from '@quorate/harness'
import { encodeKey, slotOf } from '@quorate/protocol'
import { becomeIdle } from '../../host.ts'
import { BenchCredentials } from '../../quorate/credentials.ts'
import { startCluster } from '../../systems/quorate.ts'
import { TIMEOUT_MS } from '../near/clients.ts'
import type { Target } from './connections.ts'
import type { Load } from './loads.ts'

const SHARDS = 8
const KEYS = 1_000
const IDLE_TIMEOUT_MS = 60_000

export interface FairnessCluster {
  /** Returns the endpoints, token and keys that the greedy client or the ordinary clients use under this load. */
  targetOf(who: 'greedy' | 'ordinary', load: Load): Target
  /** The CPU time of the three nodes so far. */
  cpuMs(): number
  /** Waits until the nodes have finished the background work from an earlier load, such as checkpoints and compactions. */
  untilIdle(): Promise<void>
  end(): Promise<void>
}

/** To run another build, pass the path of its `bin/quorate.js` as `launcher`. */
export async function startFairnessCluster(directory: string, launcher?: string): Promise<FairnessCluster> {
  const credentials = new BenchCredentials()
  const cluster = await startCluster({
    shards: SHARDS,
    directory,
    launcher,
    credentials,
    statusTimeoutMs: TIMEOUT_MS,
    ports: ['redis'],
    flags: { 'balance-leaders-ms': 0 },
  })
  const cache = await connect(cluster.endpoints, { ...credentials.admin, timeout: TIMEOUT_MS })
  const shop = await cache.admin.createToken('shop', { rights: ['read', 'write'] })
  const batch = await cache.admin.createToken('batch', { rights: ['read', 'write'] })
  for (const { id, shards } of await cluster.statuses())
    for (const { group, role } of shards)
      if (group > 0 && role !== 'leader' && id === (group === SHARDS ? 'n2' : 'n1'))
        await cache.admin.transferLeader(group, id)
  const { slots } = cache.shardMap()
  await cache.close()
  const pids = (await cluster.statuses()).map(({ pid }) => pid)
  return {
    targetOf: (who, { isRedis, hasOwnToken, hasSeparateLeader }) => ({
      endpoints: cluster.endpoints,
      redis: isRedis ? cluster.machine('n1').address('redis').listen : null,
      token: who === 'greedy' && hasOwnToken ? batch : shop,
      keys: Array.from({ length: KEYS }, (_, index) => `${who}:${index}`).filter(
        (key) => !hasSeparateLeader || (slots[slotOf(encodeKey(key))] === SHARDS) === (who === 'ordinary'),
      ),
    }),
    cpuMs: () => cpuMsOf(pids),
    untilIdle: async () => {
      if (!(await becomeIdle(pids, IDLE_TIMEOUT_MS)))
        throw new Error(`the nodes are still busy ${IDLE_TIMEOUT_MS} ms after the last request`)
    },
    end: () => cluster.kill(),
  }
}
