// Asks git which files a contributor has changed.
import { spawnSync } from 'node:child_process'

/**
 * Returns the files that are untracked, or that differ from the point where the branch left its upstream. Without an upstream, they are
 * compared with the last commit. Deleted files count. Returns null if git cannot tell, for example in an unpacked archive.
 */
export function changedFiles(directory) {
  const git = (...args) => {
    const { status, stdout } = spawnSync('git', args, { cwd: directory, encoding: 'utf8' })
    return status === 0 ? stdout : null
  }
  const base = git('merge-base', 'HEAD', '@{upstream}')?.trim() ?? 'HEAD'
  const changed = git('diff', '--name-only', '--relative', '--no-renames', '-z', base)
  const untracked = git('ls-files', '--others', '--exclude-standard', '-z')
  if (changed === null || untracked === null) return null
  return `${changed}${untracked}`.split('\0').filter((file) => file !== '')
}
