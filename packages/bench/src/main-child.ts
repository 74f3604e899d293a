// The program of every child process that a benchmark controls (bench-child.ts). A failed command prints its error and ends the process.
//
// A child loads only the modules of its role, so that other code does not weigh on a measured client. For the same reason this file does
// without the harness.
import process from 'node:process'
import type { ChildRole } from './bench-child.ts'
import { enableCounting } from './profile/counter.ts'

type Execute = (command: never) => unknown

const roles: Readonly<Record<ChildRole, () => Promise<Execute>>> = {
  counted: async () => {
    // V8 counts all calls only of code that is loaded afterwards.
    await enableCounting()
    return (await import('./runs/counts/operations.ts')).execute
  },
  greedy: async () => {
    const client = new (await import('./runs/fairness/greedy-client.ts')).GreedyClient()
    return (command) => client.execute(command)
  },
  load: async () => {
    const generator = new (await import('./load/load-generator.ts')).LoadGenerator()
    return (command) => generator.execute(command)
  },
  near: async () => (await import('./runs/near/hosted-clients.ts')).execute,
  steady: async () => {
    const clients = new (await import('./runs/machines/steady-clients.ts')).SteadyClients()
    return (command) => clients.execute(command)
  },
}

let loaded: Promise<Execute> | undefined

async function answer({ role, ...command }: { readonly role: ChildRole }): Promise<void> {
  const execute = await (loaded ??= roles[role]())
  // The channel cannot carry `undefined`.
  process.send?.((await execute(command as never)) ?? null)
}

process.on('message', (message: { readonly role: ChildRole }) => void answer(message))
process.on('disconnect', () => process.exit(0))
