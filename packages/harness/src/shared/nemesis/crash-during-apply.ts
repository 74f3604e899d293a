// Kills a node between two parts of a large log entry. That state lasts only milliseconds, so random crashes would rarely hit it.
import { flag, nodeArguments } from './argument.ts'
import { type Fault, virtualFault } from './fault.ts'
import { claimOne } from './victims.ts'

export const crashDuringApply: Fault = virtualFault({
  name: 'crash-during-apply',
  about: 'a node crashes as soon as it has applied a part of a large log entry',
  family: 'crash',
  isOnRequest: true,
  arguments: { ...nodeArguments, power: flag },
  draw: (context) => {
    const { random } = context
    const node = claimOne(context)
    return node === null ? null : { node, power: random.chance(0.5), for: random.wholeBetween(500, 1_500) }
  },
  strike: ({ cluster }, { node, power }) => {
    const machine = cluster.machine(node)
    let hasCrashed = false
    machine.onPartlyApplied = () => {
      machine.onPartlyApplied = null
      hasCrashed = true
      machine.crash(power)
    }
    return {
      proof: () => (hasCrashed ? `${node} crashed` : null),
      heal: () => {
        machine.onPartlyApplied = null
        if (hasCrashed) cluster.restartNode(node)
      },
    }
  },
})
