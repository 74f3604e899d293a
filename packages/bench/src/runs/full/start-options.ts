// The options with which the runs of a large cache start their nodes.
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import type { StartOptions } from '../../systems/quorate.ts'

/** Returns options with which a node keeps all entries in memory, so that the writes of a fill need no look-ups on disk. */
export const fillingOptions = (maxBytes: number): StartOptions => ({ flags: { memory: 2 * maxBytes } })

/** A real cgroup needs rights that a benchmark may lack, so the run only reports the limit to the nodes, and compares their peak with it. */
export function containerOptions(limitBytes: number, directory: string): StartOptions {
  const preload = path.join(directory, 'container.cjs')
  writeFileSync(preload, `process.constrainedMemory = () => ${limitBytes}\n`)
  return { nodeArguments: ['--require', preload] }
}
