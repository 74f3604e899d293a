// Packs the package `quorate` and installs it with npm in a folder of its own, as users get it.
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { outputOf } from '../process/restartable-process.ts'

export const checkout: string = fileURLToPath(new URL('../../../..', import.meta.url))

/** npm prefers its cache, so that this also runs where the registry cannot be reached. */
const INSTALL = ['install', '--prefer-offline', '--no-audit', '--no-fund']

/** Runs `npm pack`; returns the path of the file that it makes in `directory`. */
export async function packPackage(directory: string): Promise<string> {
  mkdirSync(directory, { recursive: true })
  const output = await runIn(checkout, 'npm', 'pack', '--pack-destination', directory)
  return path.join(directory, output.trimEnd().split('\n').at(-1) ?? '')
}

/** Installs packages into an empty folder. `specs`: whatever npm takes. */
export async function installInto(directory: string, ...specs: readonly string[]): Promise<void> {
  mkdirSync(directory, { recursive: true })
  // Without a package.json npm would look for a project in the folders above.
  writeFileSync(path.join(directory, 'package.json'), '{ "private": true }\n')
  await runIn(directory, 'npm', ...INSTALL, ...specs)
}

export const runIn = (directory: string, command: string, ...args: readonly string[]): Promise<string> =>
  outputOf(command, args, { cwd: directory })
