// Lets the nodes of an emulated cluster place their leaders, and records where each policy puts them.
import { progress } from '@quorate/harness'
import type { LeaderPolicy } from '@quorate/protocol'
import { backgroundCpuLoad } from '../../host.ts'
import { formatQuantity } from '../stat.ts'
import type { EmulatedCluster } from './emulated-cluster.ts'
import { formatPercents, type Load, type Round } from './results.ts'
import { type Contender, factorFor, firstFactorFor, observe } from './rounds.ts'
import { movedShards, type Placement, settlingOf, type Transfer } from './settling.ts'

/**
 * A node keeps a new leadership for 10 s, so a shorter pause does not show that a policy has finished. Two such pauses and the
 * warm-up also outlast the 30 s in which a new process gets no leaders from a busy node.
 */
const IDLE_STILL_MS = 12_000
const IDLE_TIMEOUT_MS = 300_000
/** The clocks of an idle cluster run fast, unless the real cores are so busy that the nodes would miss heartbeats. */
const IDLE_FACTOR_MIN = 0.25
const IDLE_REAL_BUSY = 0.6
/** In real time. */
const IDLE_POLL_MS = 500
/** Nodes that were idle need this long to notice a load. */
const REACTION_SECONDS = 5
const SETTLE_SECONDS_MAX = 35
/** In emulated time. A status costs each node some milliseconds. */
const POLL_MS = 1_000

/** The times are emulated. */
export interface FollowOptions {
  readonly loads: readonly Load[]
  readonly stillSeconds: number
  readonly watchSeconds: number
  readonly factor: number | undefined
}

export async function idlePlacement(cluster: EmulatedCluster, policy: LeaderPolicy): Promise<Placement> {
  const { emulation } = cluster.spec
  await cluster.setPolicy(policy)
  let placement = await cluster.placement()
  const beganMs = emulation.nowMs()
  for (let movedMs = beganMs; emulation.nowMs() - movedMs < IDLE_STILL_MS;) {
    if (movedMs - beganMs > IDLE_TIMEOUT_MS) throw new Error(`idle leaders did not settle with ${policy}`)
    const realBusy = (await backgroundCpuLoad(IDLE_POLL_MS)) ?? 1
    const { isAnyStarved } = cluster
    const factor = Math.min(1, Math.max(IDLE_FACTOR_MIN, (emulation.factor * realBusy) / IDLE_REAL_BUSY))
    emulation.unthrottle(isAnyStarved ? 2 * factor : factor)
    const next = await cluster.placement()
    if (isAnyStarved || movedShards(placement, next).length > 0) movedMs = emulation.nowMs()
    placement = next
  }
  emulation.unthrottle()
  return placement
}

/** Runs the loads one after the other with `auto`, each until the leaders have settled. */
export async function followLoads(cluster: EmulatedCluster, options: FollowOptions): Promise<Contender[]> {
  const { emulation, nodes } = cluster.spec
  const contenders: Contender[] = []
  await cluster.setPolicy('auto')
  emulation.throttle(options.factor ?? firstFactorFor(nodes))
  for (const [at, load] of options.loads.entries()) {
    const settled = await followLoad(cluster, load, at === 0 ? REACTION_SECONDS : 0, options)
    contenders.push({ clusters: [cluster], policy: 'auto', load, ...settled })
  }
  await cluster.setLoad(null)
  return contenders
}

async function followLoad(
  cluster: EmulatedCluster,
  load: Load,
  reactionSeconds: number,
  { stillSeconds, watchSeconds, factor }: FollowOptions,
): Promise<Pick<Contender, 'placement' | 'settling' | 'trace'>> {
  const { emulation } = cluster.spec
  const transfers: Transfer[] = []
  const trace: Round[] = []
  let placement = await cluster.placement()
  await cluster.setLoad(load)
  const beganMs = emulation.nowMs()
  for (;;) {
    const round = await observe(emulation, [cluster], POLL_MS * emulation.factor)
    trace.push(round)
    emulation.throttle(factor ?? factorFor(round))
    const next = await cluster.placement()
    const atSeconds = (emulation.nowMs() - beganMs) / 1_000
    transfers.push(...movedShards(placement, next).map((shard) => ({ atSeconds, shard })))
    placement = next
    progress(
      `auto, ${load}, ${atSeconds.toFixed(0)} s: ${formatQuantity(round.rate, 'ops/s')}; leaders ${cluster.countLeaders(placement).join(' ')}; ` +
        `busy ${formatPercents(...round.nodesBusy)}; factor ${round.factor.toFixed(1)}; real cores ${formatPercents(round.realBusy)}`,
    )
    const settling = settlingOf(transfers, atSeconds, stillSeconds, reactionSeconds)
    const endSeconds =
      settling.settledSeconds === null
        ? SETTLE_SECONDS_MAX + stillSeconds
        : settling.settledSeconds + watchSeconds
    const isStill = atSeconds - (transfers.at(-1)?.atSeconds ?? 0) >= stillSeconds
    if (atSeconds >= (isStill ? endSeconds : Math.max(endSeconds, SETTLE_SECONDS_MAX)))
      return { placement, settling, trace }
  }
}
