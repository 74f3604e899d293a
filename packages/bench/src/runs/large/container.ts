// Starts nodes as if each had a container of its own.
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import type { StartOptions } from '../../systems/quorate.ts'
import { MIB } from '../../systems/system.ts'
import { containerOptions } from '../full/start-options.ts'

/**
 * In a real container, V8 limits its heap to half of the memory, and collects garbage sooner. Without that limit, the garbage of large calls
 * would exceed the container, and a full heap would go unnoticed.
 */
export function inContainer(mebibytes: number | undefined, directory: string): StartOptions {
  if (mebibytes === undefined) return {}
  const { nodeArguments = [] } = containerOptions(mebibytes * MIB, directory)
  // The flag would also override the limit of the worker's heap, so it is reset once the main heap exists.
  const preload = path.join(directory, 'heap.cjs')
  const reset = `'--max-old-space-size=0'`
  writeFileSync(preload, `require('node:v8').setFlagsFromString(${reset})\nprocess.execArgv.push(${reset})\n`)
  return {
    nodeArguments: [
      ...nodeArguments,
      `--max-old-space-size=${Math.floor(mebibytes / 2)}`,
      '--require',
      preload,
    ],
  }
}
