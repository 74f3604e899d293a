// Makes the sources runnable with nothing but Node and npm: installs the locked dependencies with a pinned pnpm. It has nothing to do,
// and needs no network, when what it last did is still true.
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'
import { refusalOf } from '../packages/cli/bin/node-version.js'
import { entries } from './entries.mjs'
import { removeStalePackages } from './stale-packages.mjs'
import { packageNames, root } from './steps.mjs'

const refusal = refusalOf(process.version)
if (refusal !== null) {
  console.error(refusal)
  process.exit(2)
}

const { packageManager } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8'))
const stamp = path.join(root, 'node_modules', '.quorate-setup')

/** Returns a hash of what an installation depends on: the lock, the manifests' dependencies, and the platform and Node that it is for. */
function installationKey() {
  const hash = createHash('sha256')
  for (const file of ['pnpm-lock.yaml', 'pnpm-workspace.yaml'])
    hash.update(file).update(readFileSync(path.join(root, file)))
  for (const directory of ['.', 'scripts', ...packageNames.map((name) => `packages/${name}`)]) {
    const file = path.join(root, directory, 'package.json')
    // Only what pnpm acts upon counts, so that a changed script does not need the network.
    const { name, bin, dependencies, devDependencies, optionalDependencies, peerDependencies } = JSON.parse(
      readFileSync(file, 'utf8'),
    )
    hash.update(
      JSON.stringify([name, bin, dependencies, devDependencies, optionalDependencies, peerDependencies]),
    )
  }
  return hash
    .update([process.platform, process.arch, process.version, packageManager].join(' '))
    .digest('hex')
}

/**
 * Makes `quorate` importable here as it is where it is installed, as examples and guides are written for users. The imports lead
 * to the sources, so they need no build. They serve files in docs/, which has a manifest for this
 * reason: in the scope of the root's manifest, which is named `quorate`, Node would look into `dist`.
 */
function offerPackage() {
  const directory = path.join(root, 'node_modules', 'quorate')
  mkdirSync(directory, { recursive: true })
  const manifest = { type: 'module', exports: { '.': './index.js', './*': './*.js' } }
  writeIfChanged(path.join(directory, 'package.json'), JSON.stringify(manifest))
  for (const [entry, name] of Object.entries(entries))
    for (const extension of ['js', 'd.ts'])
      writeIfChanged(path.join(directory, `${entry}.${extension}`), `export * from '@quorate/${name}'\n`)
}

/** A rewritten file is empty for a moment, in which another running script may import it. */
function writeIfChanged(file, text) {
  if (!existsSync(file) || readFileSync(file, 'utf8') !== text) writeFileSync(file, text)
}

function install() {
  console.error('installing what the lock file names: a minute or less')
  // The installation runs no scripts. They would make the package `quorate`, and that may be what it is called for.
  const pnpm = ['pnpm', 'install', '--frozen-lockfile', '--ignore-scripts', '--loglevel=error']
  // The package is named by a flag, because npx would otherwise inherit that of an outer `npx --package node@26`.
  const args = ['--yes', `--package=${packageManager}`, '--', ...pnpm]
  const { status, error } = spawnSync('npx', args, {
    cwd: root,
    // On Windows npx is a batch file, which needs a shell.
    shell: process.platform === 'win32',
    // stdout belongs to the command that the user asked for; set-up speaks on stderr.
    stdio: ['ignore', 2, 2],
    env: { ...process.env, CI: 'true' },
  })
  if (error) throw error
  if (status !== 0) {
    console.error(`set-up failed: npx ${args.join(' ')} (exit ${status})`)
    process.exit(1)
  }
}

removeStalePackages(path.join(root, 'packages'))
const key = installationKey()
if (!existsSync(stamp) || readFileSync(stamp, 'utf8') !== key) {
  install()
  writeFileSync(stamp, key)
}
offerPackage()
