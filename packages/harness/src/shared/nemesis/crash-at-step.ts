// Kills a leader at a chosen step of a slot move. Most steps last only milliseconds, so random crashes would rarely hit them.
import { flag, milliseconds, oneOf } from './argument.ts'
import {
  moveRoles,
  type MoveStep,
  moveSteps,
  movesInFlight,
} from '../../simulator/cluster/moves-in-flight.ts'
import { type Fault, virtualFault } from './fault.ts'

/** The polling interval is shorter than the time for which a move freezes its slots. */
const POLL_MS = 4
/** The steps that only occur when a move is aborted, which is rare unless an operator cancels the move. */
const abortSteps: ReadonlySet<MoveStep> = new Set(['dropped', 'thawed'])

export const crashAtStep: Fault = virtualFault({
  name: 'crash-at-step',
  about: 'the leader with the given `role` in a slot move crashes when the move reaches `step`',
  family: 'crash',
  isOnRequest: true,
  arguments: { step: oneOf(moveSteps), role: oneOf(moveRoles), power: flag, for: milliseconds },
  draw: ({ random }) => ({
    step: random.pick(moveSteps),
    role: random.pick(moveRoles),
    power: random.chance(0.5),
    for: random.wholeBetween(1_000, 5_000),
  }),
  strike: ({ world, cluster }, { step, role, power }) => {
    let victim: string | undefined
    let isOver = false
    let isStepReachable = !abortSteps.has(step)
    const poll = (): void => {
      if (isOver) return
      const moves = movesInFlight(cluster)
      victim = moves.find(({ steps }) => steps.has(step))?.leaders[role]
      const started = moves.find(({ steps }) => steps.has('expected') || steps.has('frozen'))
      if (!isStepReachable && started?.leaders.meta !== undefined) {
        isStepReachable = true
        cluster.machine(started.leaders.meta).operate({ do: 'change', change: { moves: [] } }, () => {})
      }
      if (victim === undefined) world.process.schedule(POLL_MS, 'look', poll)
      else cluster.machine(victim).crash(power)
    }
    poll()
    return {
      proof: () => (victim === undefined ? null : `${victim} crashed`),
      heal: () => {
        isOver = true
        if (victim !== undefined) cluster.restartNode(victim)
      },
    }
  },
})
