// The registry of all faults. A fault must be listed in it to be available to schedules, simulator seeds and `--nemesis`.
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
