// The systems that `run production` measures, and their settings.
//
// Quorate has `--max-bytes 512MiB`, and 8 shards or two for each node. Redis is a primary of 512 MiB with two replicas. All sync each
// write, but the primary does not wait for the replicas, and its CPU time lacks the processes that rewrite the log. etcd has three members
// with a quota of 8 GiB, because it evicts nothing. They compact every 10 s, and take a snapshot every 10,000 entries. A new lease is
// requested every 100 ms, and after every 256 writes.
import { ensurePackages, HarnessUsageError, missingPackages, progress, redis } from '@quorate/harness'
import type { LeaderPolicy } from '@quorate/protocol'
import { etcdPackages } from '../../load/etcd-loader.ts'
import { type Build, thisBuild } from '../../quorate/build.ts'
import { startEtcd } from '../../systems/etcd.ts'
import { DEFAULT_SHARDS, QuorateSystem } from '../../systems/quorate.ts'
import { lruFlags, RedisSystem, syncFlags } from '../../systems/redis.ts'
import { MIB, prepared, type System } from '../../systems/system.ts'
import { otherBuild } from '../full/subjects.ts'
import { COPIES, startEmulatedNodes } from '../machines/emulated-cluster.ts'
import type { Emulation } from '../machines/emulation.ts'
import { type Result, type SystemName, SYSTEMS } from './results.ts'

const PACKAGES = { this: {}, other: {}, redis: { ...redis.packages }, etcd: etcdPackages }
export const MAX_BYTES: number = 512 * MIB
/** With the default shards, the nodes of a large cluster would lead unequal parts, and some none. */
const SHARDS_PER_NODE_MIN = 2
const ETCD_SETTINGS = {
  // etcd evicts nothing, and refuses all writes at its quota. This is the largest quota that it advises.
  ETCD_QUOTA_BACKEND_BYTES: String(8 * 2 ** 30),
  // Overwritten and expired values keep their space until a compaction.
  ETCD_AUTO_COMPACTION_RETENTION: '10s',
  // A member keeps this many entries in memory. The default of 100,000 would take gigabytes with large values.
  ETCD_SNAPSHOT_COUNT: '10000',
}

export interface Subject {
  readonly identity: Pick<Result, 'system' | 'nodes' | 'policy'>
  /** The least warm-up of new processes. */
  readonly settleSeconds: number
  /** `emulation` is absent on real cores. */
  readonly start: (directory: string, emulation: Emulation | undefined) => Promise<System>
}

interface Choice {
  /** Default: all that can run. */
  readonly systems: readonly SystemName[] | undefined
  readonly sizes: readonly number[]
  readonly policy: LeaderPolicy
  readonly beside: string | undefined
  readonly emulated: boolean
  readonly install: boolean
  readonly settle: number
}

export function selectSubjects(choice: Choice): Subject[] {
  const subjects: Subject[] = []
  for (const system of choice.systems ?? SYSTEMS) {
    const obstacle = obstacleOf(system, choice)
    if (obstacle === null) subjects.push(...subjectsOf(system, choice))
    else if (choice.systems === undefined) progress(`left out: ${system} ${obstacle}`)
    else throw new HarnessUsageError(`--systems: ${system} ${obstacle}`)
  }
  return subjects
}

function obstacleOf(system: SystemName, { beside, emulated, sizes, install }: Choice): string | null {
  if (system === 'this') return null
  if (system === 'other') return beside === undefined ? 'needs --beside' : null
  if (!sizes.includes(COPIES)) return `runs only on ${COPIES} nodes`
  if (system === 'etcd' && emulated)
    return 'cannot run on emulated cores, because Go reads clocks without the C library'
  const missing = missingPackages([{ name: system, packages: PACKAGES[system] }])
  return missing.length === 0 || install ? null : `needs ${missing.join(', ')}; pass --install`
}

function subjectsOf(system: SystemName, { beside = '', sizes, policy, settle, install }: Choice): Subject[] {
  ensurePackages([{ name: system, packages: PACKAGES[system] }], install)
  const native = { identity: { system, nodes: COPIES }, settleSeconds: 0 }
  if (system === 'redis') return [{ ...native, start: startRedis }]
  if (system === 'etcd')
    return [{ ...native, start: (directory) => startEtcd(directory, { settings: ETCD_SETTINGS }) }]
  const build = system === 'this' ? thisBuild() : otherBuild(beside)
  return sizes.map((nodes) => ({
    identity: { system, nodes, policy },
    settleSeconds: settle,
    start: (directory, emulation) => startQuorate({ build, directory, nodes }, policy, emulation),
  }))
}

async function startQuorate(
  plan: { readonly build: Build; readonly directory: string; readonly nodes: number },
  policy: LeaderPolicy,
  emulation: Emulation | undefined,
): Promise<System> {
  const shards = Math.max(DEFAULT_SHARDS, SHARDS_PER_NODE_MIN * plan.nodes)
  const environment = { ...emulation?.serverEnvironment }
  const system = await QuorateSystem.createCache({
    ...plan,
    shards,
    maxBytes: MAX_BYTES,
    environment,
    ports: [],
  })
  return prepared(system, async () => {
    await (emulation === undefined ? system.startNodes() : startEmulatedNodes(system, emulation))
    if (policy !== 'auto') await system.setLeaders(policy)
  })
}

function startRedis(directory: string, emulation: Emulation | undefined): Promise<System> {
  emulation?.unthrottle()
  return RedisSystem.start('redis', directory, {
    flags: { ...syncFlags, ...lruFlags, maxmemory: MAX_BYTES, 'repl-diskless-sync-delay': 0 },
    environment: { ...emulation?.serverEnvironment },
    replicas: COPIES - 1,
  })
}
