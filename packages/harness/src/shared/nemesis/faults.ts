// The registry of all faults. A fault must be listed in it to be available to schedules, simulator seeds and `--nemesis`.
//
// No fault may lose an acknowledged write. In the simulator, these are the ranges of the main faults, and the expected reactions:
// - Nodes crash at any write or sync, and a power loss drops any subset of the unsynced sectors.
// - `pause` stops a node for 0.1 to 10 s, and half of the time the busiest leader. `clock` runs at 0.5 to 2 times the right rate.
// - `disk-slow` lets syncs take up to 3 s. With `disk-full`, writes are refused or led elsewhere, and a node that needs space halts.
// - After `disk-error`, the process must exit within a second.
// - After `bit-rot`, the node must refuse to start, or quarantine the replica.
// - After `wipe`, the node must return with a new identity, and never bootstrap a second cluster.
// - After `old-copy`, the node must halt before others trust it.
//
// The last three hit at most one machine per run, and only if every group keeps a majority without it. `away`, `resets`, `bandwidth` and
// `partition-clients` need real processes.
import { virtualLabLacks } from '../lab/abilities.ts'
import { away } from './away.ts'
import { clientCrash } from './client-crash.ts'
import { clock, leaderClock } from './clocks.ts'
import { crashAtStep } from './crash-at-step.ts'
import { crashDuringApply } from './crash-during-apply.ts'
import { crash, crashAll, crashAtBoundary, crashThenPowerLoss, powerLoss, powerLossAll } from './crashes.ts'
import { bitRot, oldCopy, wipe } from './directories.ts'
import { diskError, diskFull, disksFull, diskSlow } from './disks.ts'
import { type Fault, unsupportedReasonOf } from './fault.ts'
import { bandwidth, blackHole, cut, delay, loss, resets, slowLink, storm } from './links.ts'
import { drain, members, transfer } from './members.ts'
import { simulatedClientFaults } from './near-clients.ts'
import * as partitions from './partitions.ts'
import { pause } from './pause.ts'
import { plan } from './plan.ts'
import { relocate } from './relocate.ts'
import { slots, slotsAndBack } from './slots.ts'
import { starve } from './starve.ts'
import { raiseLevel, rollback } from './upgrades.ts'

/** Seeds draw their faults in this order, so adding a fault without `isOnRequest` changes the run that each seed produces. */
export const faults: readonly Fault[] = [
  crash,
  crashAll,
  crashAtBoundary,
  powerLoss,
  powerLossAll,
  crashThenPowerLoss,
  crashAtStep,
  crashDuringApply,
  relocate,
  rollback,
  raiseLevel,
  away,
  pause,
  starve,
  partitions.partitionOne,
  partitions.partitionHalves,
  partitions.partitionBridge,
  partitions.partitionOneWay,
  partitions.partitionDeaf,
  partitions.partitionRing,
  partitions.partitionClients,
  cut,
  loss,
  resets,
  delay,
  bandwidth,
  slowLink,
  blackHole,
  partitions.swizzle,
  clock,
  leaderClock,
  transfer,
  members,
  drain,
  plan,
  slots,
  slotsAndBack,
  clientCrash,
  ...simulatedClientFaults,
  diskSlow,
  diskError,
  diskFull,
  disksFull,
  bitRot,
  wipe,
  oldCopy,
  storm,
]

/** Returns the reason why the simulator does not support the fault, or null if it does. */
export const whyNotSimulated = (fault: Fault): string | null =>
  unsupportedReasonOf(fault, { lacks: virtualLabLacks })

/** The names of the faults from which each seed enables a random subset (swarm testing). */
export const swarmFaults: readonly string[] = faults
  .filter((fault) => fault.isOnRequest !== true && whyNotSimulated(fault) === null)
  .map(({ name }) => name)

export function faultNamed(name: string): Fault {
  const found = faults.find((fault) => fault.name === name)
  if (found === undefined) throw new Error(`unknown fault ${name}`)
  return found
}
