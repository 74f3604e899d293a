// Lets a simulated cluster mix today's nodes with those of another checkout, such as the last release. That build brings its own simulated
// machine, so its node, its storage and its disk agree on their classes of errors.
import { existsSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import type { ProgramObserver } from '@quorate/node'
import type { ShardState } from '@quorate/state-machine'
import { builtFile } from '../../shared/os/built-file.ts'
import { replace } from './guards.ts'
import type { SimulatedMachine } from './simulated-machine.ts'

export interface OtherBuild {
  readonly Machine: typeof SimulatedMachine
  /** Reports the entries that the build's shards apply, because 0.10.0 takes no observer. Returns a function that ends the reports. */
  observe(observer: () => ProgramObserver | undefined): () => void
}

/** Rejects unless `npm run setup` has built the checkout. */
export async function loadBuild(checkout: string): Promise<OtherBuild> {
  const load = async <Module>(file: string, ...former: string[]): Promise<Module> => {
    const found = builtFile(checkout, file, ...former)
    if (!existsSync(found)) throw new Error(`${found} does not exist: run npm run setup in ${checkout}`)
    return (await import(pathToFileURL(found).href)) as Module
  }
  const machines = await load<{ SimulatedMachine: typeof SimulatedMachine }>(
    'harness/dist/simulator/cluster/simulated-machine.js',
    // Up to 0.10.0.
    'harness/dist/simulation/simulated-machine.js',
  )
  const shards = await load<{ ShardMachine: { prototype: ShardState } }>(
    'state-machine/dist/shard-machine.js',
  )
  const { prototype } = shards.ShardMachine
  const apply: ShardState['apply'] = Reflect.get(prototype, 'apply')
  return {
    Machine: machines.SimulatedMachine,
    observe: (observer) =>
      replace(prototype, 'apply', function observed(this: ShardState, ...args: Parameters<typeof apply>) {
        observer()?.applying(this.group, args[0], this)
        return apply.apply(this, args)
      }),
  }
}
