// Locates the programs of a release, from the archive of the last release in `test/released`, from a checkout, or by building a commit.
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import path from 'node:path'
import { brotliDecompressSync } from 'node:zlib'
import { checkout as root } from '../install/package.ts'
import { UnsupportedEnvironmentError } from '../../shared/os/errors.ts'
import { progress } from '../../shared/command-line/output.ts'

/** The commit of 0.12.0. Only the last release has an archived build. */
export const lastRelease = '9d1bb16e4'

export interface ReleasedBuild {
  readonly name: string
  readonly launcher: string
  /** The path of the release's harness module that exports `LoadRun`. */
  readonly loadRun: string
}

/** Unpacks the last release into its own directory, and links the current node_modules into it. */
export function unpackLastRelease(directory: string): ReleasedBuild {
  mkdirSync(directory, { recursive: true })
  unpackArchive(
    path.join(root, 'packages/harness/test/released', lastRelease, 'build/quorate.tar.br'),
    directory,
  )
  symlinkSync(path.join(root, 'node_modules'), path.join(directory, 'node_modules'))
  return {
    name: lastRelease,
    launcher: path.join(directory, 'bin/quorate.js'),
    loadRun: path.join(directory, 'dist/load-run.js'),
  }
}

export function releaseIn(checkout: string, name: string): ReleasedBuild {
  return {
    name,
    launcher: path.join(checkout, 'packages/cli/bin/quorate.js'),
    loadRun: path.join(checkout, 'packages/harness/src/real/releases/load-run.ts'),
  }
}

/** Extracts a commit of this repository and runs the equivalent of `npm run setup` on it, which needs the package registry. */
export function buildCommit(commit: string, directory: string): ReleasedBuild {
  // The commit may be missing from a shallow clone, and a plain copy of the sources has no repository at all.
  if (spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: root }).status !== 0)
    throw new UnsupportedEnvironmentError(`commit ${commit} not found in this repository`)
  progress(`building ${commit}`)
  mkdirSync(directory, { recursive: true })
  const archive = `${directory}.tar`
  execFileSync('git', ['archive', '--output', archive, commit], { cwd: root })
  execFileSync('tar', ['-x', '-f', archive, '-C', directory])
  rmSync(archive)
  execFileSync(process.execPath, ['scripts/setup.mjs'], {
    cwd: directory,
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  return releaseIn(directory, commit)
}

/** Unpacks a `.tar.br`. */
export function unpackArchive(archive: string, into: string): void {
  execFileSync('tar', ['-x', '-C', into], { input: brotliDecompressSync(readFileSync(archive)) })
}
