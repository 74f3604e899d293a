// Locates a built checkout of this repository: either the current checkout or the baseline given by `--against`.
import { spawnSync } from 'node:child_process'
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { buildCommit, lastRelease } from '@quorate/harness'

export interface Build {
  readonly directory: string
  /** The path of the script that starts a node. */
  readonly launcher: string
  /** The path of the client module. */
  readonly client: string
}

const LAUNCHER = 'packages/cli/bin/quorate.js'
const CLIENT = 'packages/client/src/index.ts'
/** The outputs of `npm run setup` that a node or a client needs. */
const BUILT = ['node_modules', 'dist/cli.js']

const root = path.resolve(import.meta.dirname, '../../../..')

export const thisBuild = (): Build => buildIn(root)

/**
 * Resolves the value of `--against` as a directory, the last release or a commit of this repository, in that order.
 * @throws if the value is none of these, or is a directory that has not been built.
 */
export function findBaseline(
  given: string,
  flag: string = '--against',
): { build: Build } | { commit: string } {
  // `npm run release` creates a directory named `release`, which must not be mistaken for a checkout.
  const isRelease = given === 'release' && !existsSync(path.join(given, LAUNCHER))
  if (!isRelease && existsSync(given)) return { build: buildIn(given) }
  const revision = isRelease ? lastRelease : given
  const query = ['rev-parse', '--verify', '--quiet', '--end-of-options', `${revision}^{commit}`]
  const { status, stdout } = spawnSync('git', query, { cwd: root, encoding: 'utf8' })
  if (status !== 0)
    throw new Error(
      `${flag}: ${revision} is neither a directory nor a commit of this repository. In a shallow clone, run \`git fetch --unshallow\`.`,
    )
  return { commit: stdout.trim() }
}

/**
 * Builds a commit in the user's cache directory, or reuses an earlier build. The packed releases that the tests use are not enough, because
 * they lack the client.
 */
export function cachedBuildOf(commit: string): Build {
  const directory = cachePathOf(commit)
  // This marker file is written last, so that an interrupted build is redone.
  const finished = path.join(directory, '.built')
  if (!existsSync(finished)) {
    rmSync(directory, { recursive: true, force: true })
    buildCommit(commit, directory)
    writeFileSync(finished, '')
  }
  return buildIn(directory)
}

/** Returns a place in the user's cache directory, for a build that later runs reuse. */
export const cachePathOf = (name: string): string =>
  path.resolve(process.env['XDG_CACHE_HOME'] || path.join(homedir(), '.cache'), 'quorate-bench', name)

/** @throws if the directory is not a checkout or has not been built. */
function buildIn(given: string): Build {
  const directory = path.resolve(given)
  const lacks = (file: string): boolean => !existsSync(path.join(directory, file))
  if (lacks(LAUNCHER)) throw new Error(`${directory} is not a Quorate checkout: ${LAUNCHER} is missing`)
  const missing = BUILT.find(lacks)
  if (missing !== undefined)
    throw new Error(`${directory} is not built: ${missing} is missing. Run \`npm run setup\` there.`)
  return { directory, launcher: path.join(directory, LAUNCHER), client: path.join(directory, CLIENT) }
}
