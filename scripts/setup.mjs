// Makes the checkout runnable with nothing but Node and npm: installs the locked dependencies with a pinned pnpm, then builds. It
// has nothing to do, and needs no network, when what it last did is still true. Every root script runs it first.
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'
import { refusalOf } from '../packages/cli/bin/node-version.js'
import { entries } from './entries.mjs'
import { isPackageOld } from './package-age.mjs'
import { removeStalePackages } from './stale-packages.mjs'
import { stampCommit } from './stamp.mjs'
import { ONE_CHECKER, packageNames, programOf, root } from './steps.mjs'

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

/** Removes the outputs of deleted sources, as `tsc -b` leaves them and they can still be imported. */
function removeStaleOutputs(directory) {
  const dist = path.join(directory, 'dist')
  // A build record without its outputs would only say that there is nothing to do.
  if (!existsSync(dist)) rmSync(path.join(directory, 'tsconfig.tsbuildinfo'), { force: true })
  for (const file of existsSync(dist) ? readdirSync(dist, { recursive: true, encoding: 'utf8' }) : []) {
    const source = file.replace(/\.(?:js|d\.ts)(?:\.map)?$/, '.ts')
    if (source !== file && !existsSync(path.join(directory, 'src', source))) rmSync(path.join(dist, file))
  }
}

/**
 * Makes `quorate` importable here as it is where it is installed, as examples and guides are written for users. The imports lead
 * to what the workspace compiles to, so they are never older than that. They serve files in docs/, which has a manifest for this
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

function run(command, args) {
  // On Windows npx is a batch file, which needs a shell. Node must not get one, because the shell would split its path at a space.
  const shell = process.platform === 'win32' && command === 'npx'
  // stdout belongs to the command that the user asked for; set-up speaks on stderr.
  const { status, error } = spawnSync(command, args, {
    cwd: root,
    shell,
    stdio: ['ignore', 2, 2],
    env: { ...process.env, CI: 'true' },
  })
  if (error) throw error
  if (status !== 0) {
    console.error(`set-up failed: ${command} ${args.join(' ')} (exit ${status})`)
    process.exit(1)
  }
}

removeStalePackages(path.join(root, 'packages'))
const key = installationKey()
if (!existsSync(stamp) || readFileSync(stamp, 'utf8') !== key) {
  console.error('installing what the lock file names, and building: a minute or two')
  // The installation runs no scripts. They would make the package `quorate`, and that may be what set-up is called for.
  const install = ['install', '--frozen-lockfile', '--ignore-scripts', '--loglevel=error']
  // The package is named by a flag, because npx would otherwise inherit that of an outer `npx --package node@26`.
  run('npx', ['--yes', `--package=${packageManager}`, '--', 'pnpm', ...install])
  writeFileSync(stamp, key)
}
for (const name of packageNames) removeStaleOutputs(path.join(root, 'packages', name))
run(process.execPath, [programOf('tsc'), '-b', ...ONE_CHECKER])
if (isPackageOld()) run(process.execPath, [path.join(root, 'scripts/package.mjs')])
else stampCommit(root, path.join(root, 'dist'))
offerPackage()
