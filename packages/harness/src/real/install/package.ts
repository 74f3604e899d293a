// Packs the `quorate` package and installs it with npm in a separate directory, as a user would.
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { outputOf } from '../../shared/os/restartable-process.ts'

export const checkout: string = fileURLToPath(new URL('../../../../..', import.meta.url))

/** `--prefer-offline` makes npm use its cache, so the install also works when the registry is unreachable. */
const INSTALL = ['install', '--prefer-offline', '--no-audit', '--no-fund']

/** Runs `npm pack`; returns the path of the file that it makes in `directory`. */
export async function packPackage(directory: string): Promise<string> {
  mkdirSync(directory, { recursive: true })
  const output = await runIn(checkout, 'npm', 'pack', '--pack-destination', directory)
  return path.join(directory, output.trimEnd().split('\n').at(-1) ?? '')
}

/** Installs packages into an empty directory. `specs` are any package specifiers that `npm install` accepts. */
export async function installInto(directory: string, ...specs: readonly string[]): Promise<void> {
  mkdirSync(directory, { recursive: true })
  // Without a package.json, npm would search the parent directories for a project.
  writeFileSync(path.join(directory, 'package.json'), '{ "private": true }\n')
  await runIn(directory, 'npm', ...INSTALL, ...specs)
}

export const runIn = (directory: string, command: string, ...args: readonly string[]): Promise<string> =>
  outputOf(command, args, { cwd: directory })
