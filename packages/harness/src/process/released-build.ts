// Finds the programs of a release: in the archive that `test/released` has of it, in a checkout, or in a commit.
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import path from 'node:path'
import { brotliDecompressSync } from 'node:zlib'
import { checkout as root } from '../install/package.ts'
import { UnsupportedEnvironmentError } from './errors.ts'
import { progress } from './report.ts'

/** The releases whose builds are packed. */
export const packedReleases = ['507e88b', '02fa112', '66dfe779'] as const
export type PackedRelease = (typeof packedReleases)[number]
export const lastRelease: PackedRelease = '66dfe779'

export interface ReleasedBuild {
  readonly name: string
  readonly launcher: string
  /** The module of its harness that exports `LoadRun`. */
  readonly loadRun: string
}

/** Unpacks a release into a directory of its own, where it finds the dependencies of today. */
export function unpackRelease(release: PackedRelease, directory: string): ReleasedBuild {
  mkdirSync(directory, { recursive: true })
  unpackArchive(path.join(root, 'packages/harness/test/released', release, 'build/quorate.tar.br'), directory)
  symlinkSync(path.join(root, 'node_modules'), path.join(directory, 'node_modules'))
  return {
    name: release,
    launcher: path.join(directory, 'bin/quorate.js'),
    loadRun: path.join(directory, 'dist/load-run.js'),
  }
}

export function releaseIn(checkout: string, name: string): ReleasedBuild {
  return {
    name,
    launcher: path.join(checkout, 'packages/cli/bin/quorate.js'),
    loadRun: path.resolve(checkout, 'packages/harness/dist/process/load-run.js'),
  }
}

/** Unpacks a commit of this repository and does there what `npm run setup` does, which needs the registry. */
export function buildCommit(commit: string, directory: string): ReleasedBuild {
  // A clone may lack that part of the history, and a copy may have no repository.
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
