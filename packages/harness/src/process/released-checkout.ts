// Installs and builds a commit of this repository in a directory of its own.
import { execFileSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { checkout as repository } from '../install/package.ts'

/** Returns false in a clone without that part of the history, and outside of a repository. */
export function hasCommit(commit: string): boolean {
  try {
    execFileSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: repository, stdio: 'ignore' })
    return true
  } catch {
    return false
  }
}

/** Unpacks the commit and does there what `npm run setup` does, which needs the registry. */
export function checkOut(commit: string, directory: string): void {
  mkdirSync(directory, { recursive: true })
  const archive = `${directory}.tar`
  execFileSync('git', ['archive', '--output', archive, commit], { cwd: repository })
  execFileSync('tar', ['-x', '-f', archive, '-C', directory])
  execFileSync(process.execPath, ['scripts/setup.mjs'], {
    cwd: directory,
    stdio: ['ignore', 'ignore', 'inherit'],
  })
}
