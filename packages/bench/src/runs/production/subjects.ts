// Selects the systems that `run production` measures.
import { ensurePackages, HarnessUsageError, missingPackages, progress, redis } from '@quorate/harness'
import type { LeaderPolicy } from '@quorate/protocol'
import { thisBuild } from '../../quorate/build.ts'
import { buildLoader, etcdPackages } from '../../systems/etcd.ts'
import { otherBuild } from '../full/subjects.ts'
import { COPIES } from '../machines/emulated-cluster.ts'
import type { Subject } from './contender.ts'
import { deployEtcd } from './deploy-etcd.ts'
import { deployQuorate } from './deploy-quorate.ts'
import { deployRedis } from './deploy-redis.ts'
import { type SystemName, SYSTEMS } from './results.ts'

const PACKAGES = { this: {}, other: {}, redis: { ...redis.packages }, etcd: etcdPackages }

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

export async function selectSubjects(choice: Choice, directory: string): Promise<Subject[]> {
  const subjects: Subject[] = []
  for (const system of choice.systems ?? SYSTEMS) {
    const obstacle = obstacleOf(system, choice)
    if (obstacle === null) subjects.push(...(await subjectsOf(system, choice, directory)))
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

async function subjectsOf(system: SystemName, choice: Choice, directory: string): Promise<Subject[]> {
  const { beside = '', sizes, policy, settle, install } = choice
  ensurePackages([{ name: system, packages: PACKAGES[system] }], install)
  const native = { identity: { system, nodes: COPIES }, settleSeconds: 0 }
  if (system === 'redis') return [{ ...native, deploy: deployRedis }]
  if (system === 'etcd') {
    const loader = await buildLoader(directory)
    return [{ ...native, deploy: (site, { valueBytes }) => deployEtcd(site, loader, valueBytes) }]
  }
  const build = system === 'this' ? thisBuild() : otherBuild(beside)
  return sizes.map((nodes) => ({
    identity: { system, nodes, policy },
    settleSeconds: settle,
    deploy: (site) => deployQuorate(site, build, nodes, policy),
  }))
}
