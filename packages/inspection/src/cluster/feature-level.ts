// Compares the cluster's feature level with the levels that its nodes support (docs/operations/upgrade.md, "Finalize an upgrade").
import { humanDuration } from '../text/units.ts'
import type { ListedNode } from './cluster-status.ts'

export interface FeatureLevels {
  readonly current: number
  /** The highest level that any node supports. */
  readonly newest: number
  /** The names of the nodes that do not support `newest`. */
  readonly older: readonly string[]
  /** The names of the nodes that did not report their version. */
  readonly unreachable: readonly string[]
  readonly isHeld: boolean
  /** The time until the cluster finalizes by itself, as far as the reachable nodes say. Null if one of them will not let it. */
  readonly finalizesInMs: number | null
}

export function featureLevelsOf(nodes: readonly ListedNode[]): FeatureLevels {
  const reachable = nodes.filter((node) => node.state !== 'unreachable')
  const newest = Math.max(0, ...reachable.map(({ level }) => level.supported))
  const waitMs = Math.max(0, ...reachable.map(({ level }) => level.finalizesInMs ?? Infinity))
  return {
    // The level never decreases, so a lower report only means that the node has not received the latest plan.
    current: Math.max(0, ...reachable.map(({ level }) => level.cluster)),
    newest,
    older: reachable.filter(({ level }) => level.supported !== newest).map(({ id }) => id),
    unreachable: nodes.filter(({ state }) => state === 'unreachable').map(({ id }) => id),
    isHeld: reachable.some(({ level }) => level.isHeld === true),
    finalizesInMs: waitMs === Infinity ? null : waitMs,
  }
}

export const NEXT_UPGRADE_HELD =
  'no upgrade waits to be finalized, but the next one is held until you run: quorate finalize-upgrade'

/** Says when an unfinished upgrade will be finalized. Returns null if there is neither such an upgrade nor a hold. */
export function describeUpgrade(levels: FeatureLevels): string | null {
  const { current, newest, older, unreachable, isHeld, finalizesInMs } = levels
  if (current >= newest) return isHeld ? NEXT_UPGRADE_HELD : null
  const upgrade = `the upgrade from level ${current} to ${newest}`
  if (isHeld) return `${upgrade} is held until you run: quorate finalize-upgrade`
  if (older.length > 0) return `${upgrade} waits for ${older.join(', ')} to be upgraded`
  if (finalizesInMs === null) return `${upgrade} waits until you run: quorate finalize-upgrade`
  const time = finalizesInMs === 0 ? 'within a minute' : `in ${humanDuration(finalizesInMs)}`
  const condition =
    unreachable.length > 0 ? `, but not while ${unreachable.join(', ')} cannot be reached` : ''
  return `${upgrade} will be finalized ${time}${condition}; to keep the way back: quorate finalize-upgrade --hold`
}
