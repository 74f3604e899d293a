// Finds the Redis that the port is compared with. Debian's is too old, so it comes from the PATH or from conda-forge.
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { UnsupportedEnvironmentError } from '../../shared/os/errors.ts'
import { installFromCondaForge } from '../processes/conda-forge.ts'

/** The recorded answers come from this version, so record them again when you change it. */
const VERSION = '8.8'
const cache = fileURLToPath(new URL('../../../../../node_modules/.cache', import.meta.url))
const installed = path.join(cache, `redis-server-${VERSION}`)

export const REFERENCE_MISSING: string = `not installed: redis-server ${VERSION} (with micromamba on the PATH, \`npm run harness -- run redis-compare --install\` installs it)`

/** Resolves with the path of the server, or with null if it is missing. CI must run every test, so it installs the server by default. */
export async function findReferenceRedis(
  mayInstall: boolean = process.env['CI'] === 'true',
): Promise<string | null> {
  const program = path.join(installed, 'bin/redis-server')
  if (existsSync(program)) return program
  if (String(spawnSync('redis-server', ['--version']).stdout).includes(` v=${VERSION}.`))
    return 'redis-server'
  return mayInstall && (await install()) ? program : null
}

/** @throws UnsupportedEnvironmentError if the server is missing. */
export async function requireReferenceRedis(mayInstall?: boolean): Promise<string> {
  const program = await findReferenceRedis(mayInstall)
  if (program === null) throw new UnsupportedEnvironmentError(REFERENCE_MISSING)
  return program
}

/** Tests may install at the same time. Each uses a directory of its own, and the link shows the first one that is complete. */
async function install(): Promise<boolean> {
  mkdirSync(cache, { recursive: true })
  const directory = mkdtempSync(`${installed}-`)
  const prefix = path.join(directory, 'prefix')
  let isUsed = false
  try {
    if (!(await installFromCondaForge(prefix, [`redis-server=${VERSION}`]))) return false
    symlinkSync(path.relative(cache, prefix), installed)
    isUsed = true
  } catch (error) {
    if (!existsSync(installed)) throw error
  } finally {
    if (!isUsed) rmSync(directory, { recursive: true, force: true })
  }
  return true
}
