// `npm run release` with the real git and npm, in a small repository whose build takes no time.
import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { afterAll, beforeAll, expect, test } from 'vitest'

const scripts = path.resolve(import.meta.dirname, '..')
const checkout = mkdtempSync(path.join(tmpdir(), 'quorate-release-test-'))
const output = path.join(checkout, 'release/1.0.0')
const environment = { ...process.env, GIT_CONFIG_GLOBAL: '/dev/null', GIT_CONFIG_NOSYSTEM: '1' }

const run = (cwd: string, command: string, ...args: string[]): string =>
  execFileSync(command, args, { cwd, env: environment, encoding: 'utf8' })
const git = (...args: string[]): string => run(checkout, 'git', ...args)
const release = (args: string[], env: Record<string, string> = {}) =>
  spawnSync(process.execPath, ['scripts/release.mjs', ...args], {
    cwd: checkout,
    env: { ...environment, ...env },
    encoding: 'utf8',
  })
const state = () => [git('status', '--porcelain'), git('worktree', 'list'), git('tag'), existsSync(output)]

const manifest = { name: 'quorate', version: '1.0.0-dev', repository: 'https://example.org/owner/name.git' }
const files = {
  'package.json': JSON.stringify(manifest, null, 2),
  '.gitignore': 'dist\n/release\n',
  'CHANGELOG.md': '## Next (1.0.0-dev)\n\n* A change.\n',
  'README.md': '[Why](docs/internals/raft.md)\n',
  'docs/internals/raft.md': 'Because.\n',
  'docs/deploy/Dockerfile': 'COPY quorate-*.tgz /tmp/\n',
  'scripts/setup.mjs': `import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
    import { commitOf } from './commit.mjs'
    if (process.env.STEP === 'build') process.exit(3)
    if (process.env.STEP === 'signal') process.kill(process.ppid, 'SIGTERM')
    const { version } = JSON.parse(readFileSync('package.json'))
    mkdirSync('dist')
    writeFileSync('dist/quorate.cjs', 'console.log("' + version + '+' + commitOf('.') + '")')`,
}

beforeAll(() => {
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(path.dirname(path.join(checkout, file)), { recursive: true })
    writeFileSync(path.join(checkout, file), text)
  }
  for (const name of readdirSync(scripts).filter((file) => /^(?:release|steps|commit)/.test(file)))
    cpSync(path.join(scripts, name), path.join(checkout, 'scripts', name))
  git('init', '--quiet')
  git('config', 'user.name', 'test')
  git('config', 'user.email', 'test@example.org')
  git('add', '.')
  git('commit', '--message', 'first')
})
afterAll(() => rmSync(checkout, { recursive: true }))

test.each([
  ['a dry run', ['1.0.0', '--dry-run'], {}, 0, 'npm publish ./release/1.0.0/quorate-1.0.0.tgz'],
  ['a dry run whose flag npm has consumed', ['1.0.0'], { npm_config_dry_run: 'true' }, 0, 'Dry run'],
  ['a mistyped flag', ['1.0.0', '--dryrun'], {}, 2, 'usage'],
  ['a refusal', ['0.9.0'], {}, 1, 'not higher'],
  ['a failed build', ['1.0.0'], { STEP: 'build' }, 1, 'scripts/setup.mjs failed (exit code 3)'],
  ['a signal that the running step survives', ['1.0.0'], { STEP: 'signal' }, 1, 'Stopped by SIGTERM'],
])('the release script changes nothing after %s', (_, args, env, code, text) => {
  const before = state()
  const { status, stdout, stderr } = release(args, env)
  expect(stdout + stderr).toContain(text)
  expect([status, state()]).toEqual([code, before])
})

test('the release script removes the built files if its last step fails', () => {
  const before = state()
  const lock = path.join(checkout, '.git/index.lock')
  writeFileSync(lock, '')
  const { status, stderr } = release(['1.0.0'])
  rmSync(lock)
  expect(stderr).toContain('git merge --ff-only')
  expect([status, state()]).toEqual([1, before])
})

test('a release makes one commit, no tag, and a folder with valid checksums', () => {
  expect(release(['1.0.0'])).toMatchObject({ status: 0, stderr: '' })
  expect(git('log', '--format=%s')).toBe('release: make 1.0.0\nfirst\n')
  expect(git('status', '--porcelain') + git('tag')).toBe('')
  expect(run(output, 'sha256sum', '-c', 'SHA256SUMS')).toBe('quorate-1.0.0.tgz: OK\nDockerfile: OK\n')
  run(output, 'tar', '-xf', 'quorate-1.0.0.tgz')
  expect(readdirSync(path.join(output, 'package/docs'))).toEqual(['deploy'])
  expect(run(output, 'cat', 'package/README.md')).toContain('(https://example.org/owner/name)')
  const said = run(output, process.execPath, 'package/dist/quorate.cjs')
  expect(said).toBe(`1.0.0+${git('rev-parse', '--short=7', 'HEAD')}`)

  expect(release(['1.0.1-dev']).status).toBe(0)
  expect(release(['1.0.1']).stderr).toContain('lists no change')
})
