// Lets a simulated cluster mix today's nodes with those of another checkout, such as the last release. That build brings its own simulated
// machine, so its node, its storage and its disk agree on their classes of errors.
import { existsSync } from 'node:fs'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import type { SimulatedMachine } from './simulated-machine.ts'

export interface OtherBuild {
  readonly Machine: typeof SimulatedMachine
}

/** Rejects unless `npm run setup` has run in the checkout. */
export async function loadBuild(checkout: string): Promise<OtherBuild> {
  const file = path.resolve(checkout, 'packages/harness/src/simulator/cluster/simulated-machine.ts')
  const missing = [file, path.resolve(checkout, 'node_modules')].find((needed) => !existsSync(needed))
  if (missing !== undefined) throw new Error(`${missing} does not exist: run npm run setup in ${checkout}`)
  const module = (await import(pathToFileURL(file).href)) as { SimulatedMachine: typeof SimulatedMachine }
  return { Machine: module.SimulatedMachine }
}
