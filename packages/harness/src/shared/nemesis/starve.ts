// Starves all nodes of CPU: each runs for a moment, stalls, and runs again, independently of the others.
import { milliseconds } from './argument.ts'
import { type Fault, type VirtualContext, virtualFault } from './fault.ts'
import { names } from './victims.ts'

const RUN_MS = [20, 400] as const

export const starve: Fault = virtualFault({
  name: 'starve',
  about: 'all nodes keep stalling',
  isOnRequest: true,
  arguments: { for: milliseconds, 'up-to': milliseconds },
  strike: (context, { 'up-to': stallMsMax }) => {
    const progress = { isOver: false, stalls: 0 }
    const loops = names(context).map((node) => keepStalling(context, node, stallMsMax, progress))
    return {
      proof: () => (progress.stalls > 0 ? `nodes stalled ${progress.stalls} times` : null),
      heal: async () => {
        progress.isOver = true
        await Promise.all(loops)
      },
    }
  },
})

async function keepStalling(
  { lab, random }: VirtualContext,
  node: string,
  stallMsMax: number,
  progress: { readonly isOver: boolean; stalls: number },
): Promise<void> {
  while (!progress.isOver) {
    const stall = await lab.pause(node)
    await lab.sleep(random.wholeBetween(0, stallMsMax))
    if (stall !== null) progress.stalls += 1
    await stall?.end()
    await lab.sleep(random.wholeBetween(...RUN_MS))
  }
}
