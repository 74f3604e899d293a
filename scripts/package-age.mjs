// Decides whether `dist`, which the command runs, has to be built again.
import { existsSync, readdirSync, statSync } from 'node:fs'
import path from 'node:path'
import { packageNames, root } from './steps.mjs'

const BUILD_INPUTS = [
  'package.json',
  'pnpm-lock.yaml',
  'scripts/package.mjs',
  'scripts/entries.mjs',
  'packages/cli/bin/quorate.js',
  'packages/cli/bin/node-version.js',
  'packages/cli/bin/compile-cache.js',
  'packages/linearizability/bin/quorate-check.js',
]
/** The package has nothing of these. */
const TOOLS = ['bench', 'harness']

/** Returns whether a source is newer than `dist`. A folder is newer too when a file in it was deleted. */
export function isPackageOld() {
  const made = path.join(root, 'dist', 'quorate.cjs')
  if (!existsSync(made)) return true
  const madeAt = statSync(made).mtimeMs
  const isNewer = (file) => statSync(path.join(root, file)).mtimeMs > madeAt
  const hasNewer = (directory) =>
    isNewer(directory) ||
    readdirSync(path.join(root, directory), { recursive: true, encoding: 'utf8' }).some((name) =>
      isNewer(path.join(directory, name)),
    )
  const sources = packageNames
    .filter((name) => !TOOLS.includes(name))
    .map((name) => path.join('packages', name, 'src'))
  return BUILD_INPUTS.some(isNewer) || sources.some(hasNewer)
}
