// Which files count as changed for the lint and for `npm run test:affected`.
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'

const { changedFiles } = (await import(path.resolve(import.meta.dirname, '../changed-files.mjs'))) as {
  changedFiles: (directory: string) => string[] | null
}

function makeDirectory(): string {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-changed-'))
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }))
  return directory
}

test('edited, deleted and untracked files count as changed, and so do commits that the upstream branch lacks', () => {
  const cwd = makeDirectory()
  const settings = ['user.name=test', 'user.email=test@example.org', 'commit.gpgsign=false'].flatMap(
    (one) => ['-c', one],
  )
  const git = (...args: string[]): unknown =>
    execFileSync('git', [...settings, ...args], { cwd, stdio: 'ignore' })
  const write = (text: string, ...files: string[]): void => {
    for (const file of files) writeFileSync(path.join(cwd, file), text)
  }
  git('init')
  write('old', 'same.ts', 'committed.ts', 'edited.ts', 'deleted.ts')
  git('add', '.')
  git('commit', '-m', 'first')
  git('branch', 'published')
  expect(changedFiles(cwd)).toEqual([])

  write('new', 'committed.ts')
  git('commit', '-am', 'second')
  write('new', 'edited.ts', 'untracked.ts')
  rmSync(path.join(cwd, 'deleted.ts'))
  expect(changedFiles(cwd)).toEqual(['deleted.ts', 'edited.ts', 'untracked.ts'])

  git('branch', '--set-upstream-to', 'published')
  expect(changedFiles(cwd)).toEqual(['committed.ts', 'deleted.ts', 'edited.ts', 'untracked.ts'])
})

test('the changed files are unknown outside a git repository', () => {
  expect(changedFiles(makeDirectory())).toBeNull()
})
