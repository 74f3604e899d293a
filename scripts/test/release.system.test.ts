// `npm run release` and the long tier that it demands, with the real git and npm, in a small repository whose build and tests take no time.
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
const tier = (args: string[], step = '') =>
  spawnSync(process.execPath, ['scripts/test.mjs', ...args], {
    cwd: checkout,
    env: {
      ...environment,
      CI: '',
      STEP: step,
    },
    encoding: 'utf8',
  })
const state = () => [git('status', '--porcelain'), git('worktree', 'list'), git('tag'), existsSync(output)]

const manifest = { name: 'quorate', version: '1.0.0-dev', repository: 'https://example.org/owner/name.git' }
const files = {
  'package.json': JSON.stringify(manifest, null, 2),
  '.gitignore': 'dist\n/release\nnode_modules\n',
  'CHANGELOG.md': '## Next (1.0.0-dev)\n\n* A change.\n',
  'README.md': '[Why](docs/internals/raft.md)\n',
  'docs/internals/raft.md': 'Because.\n',
  'docs/deploy/Dockerfile': 'COPY quorate-*.tgz /tmp/\n',
  'packages/harness/test/only.test.ts': '',
  'packages/harness/src/main-mutants.ts': '',
  'scripts/test/only.test.ts': '',
  // This stand-in takes the place of Vitest.
  'node_modules/vitest/package.json': JSON.stringify({ bin: { vitest: 'vitest.mjs' } }),
  'node_modules/vitest/vitest.mjs': `import { execFileSync } from 'node:child_process'
    import { reportFileOf, writeReport } from '../../scripts/test-report.mjs'
    const { STEP, TEST_TIER } = process.env
    const isStep = (step) => STEP === step
    if (isStep('crash')) process.exit(1)
    if (isStep('commit')) execFileSync('git', ['commit', '--allow-empty', '--message', 'meanwhile'])
    writeReport(reportFileOf(TEST_TIER), {
      passed: 1,
      failures: isStep('fail') ? ['a test'] : [],
      skipped: isStep('skip') ? 1 : 0,
      files: Array.from({ length: 25 }, (_, at) => ['file-' + at, at * 1000]),
      lacks: [],
    })`,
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
    writeFileSync(path.join(checkout, file), text, { mode: 0o755 })
  }
  for (const name of readdirSync(scripts).filter((file) =>
    /^(?:release|steps|commit|affected-|changed-|test.*\.mjs)/.test(file),
  ))
    cpSync(path.join(scripts, name), path.join(checkout, 'scripts', name))
  git('init', '--quiet')
  git('config', 'user.name', 'test')
  git('config', 'user.email', 'test@example.org')
  git('add', '.')
  git('commit', '--message', 'first')
})
afterAll(() => rmSync(checkout, { recursive: true }))

const UNTESTED = 'The long tier has not passed for this commit'
const refusal = (): string => release(['1.0.0', '--dry-run']).stderr

test('a release is refused until the whole long tier has passed for its commit', () => {
  expect(refusal()).toContain(UNTESTED)
  expect(tier(['long', 'only.test']).status).toBe(0)
  expect(refusal()).toContain(UNTESTED)
  expect(tier(['long']).status).toBe(0)
  expect(refusal()).toBe('')
  git('commit', '--allow-empty', '--message', 'second')
  expect(refusal()).toContain(UNTESTED)
  git('reset', '--hard', 'HEAD^')
})

test.each([
  ['a test fails', 'fail', 1],
  ['Vitest crashes', 'crash', 1],
  ['a test is skipped', 'skip', 0],
])('a release is refused again after a long tier in which %s', (_, step, code) => {
  expect(tier(['long']).stdout).toContain('\nRECORDED')
  expect(tier(['long'], step).status).toBe(code)
  expect(refusal()).toContain(UNTESTED)
})

test('a long tier does not count if the checkout had changes, or moved to another commit meanwhile', () => {
  writeFileSync(path.join(checkout, 'README.md'), 'changed')
  expect(tier(['long']).status).toBe(0)
  git('reset', '--hard')
  expect(refusal()).toContain(UNTESTED)
  expect(tier(['long'], 'commit').status).toBe(0)
  expect(refusal()).toContain(UNTESTED)
  git('reset', '--hard', 'HEAD^')
  expect(refusal()).toContain(UNTESTED)
})

test('a tier prints its twenty slowest files, and ends with its counts', () => {
  const { stdout } = tier(['long'])
  const slowest = Array.from({ length: 20 }, (_, at) => `${24 - at}.0  file-${24 - at}`)
  expect(stdout.match(/\d+\.\d {2}file-\d+/g)).toEqual(slowest)
  expect(stdout).toMatch(/\n1 passed, 0 failed, 0 skipped\n$/)
})

test.each([
  ['a dry run', ['1.0.0', '--dry-run'], {}, 0, 'npm publish ./release/1.0.0/quorate-1.0.0.tgz'],
  ['a dry run whose flag npm has consumed', ['1.0.0'], { npm_config_dry_run: 'true' }, 0, 'Dry run'],
  ['a mistyped flag', ['1.0.0', '--dryrun'], {}, 2, 'usage'],
  ['a refusal', ['0.9.0'], {}, 1, 'not higher'],
  ['a failed build', ['1.0.0'], { STEP: 'build' }, 1, 'scripts/setup.mjs failed (exit code 3)'],
  ['a signal that the running step survives', ['1.0.0'], { STEP: 'signal' }, 1, 'Stopped by SIGTERM'],
])('the release script changes nothing after %s', (_, args, env, code, text) => {
  tier(['long'])
  const before = state()
  const { status, stdout, stderr } = release(args, env)
  expect(stdout + stderr).toContain(text)
  expect([status, state()]).toEqual([code, before])
})

test('the release script removes the built files if its last step fails', () => {
  tier(['long'])
  const before = state()
  const lock = path.join(checkout, '.git/index.lock')
  writeFileSync(lock, '')
  const { status, stderr } = release(['1.0.0'])
  rmSync(lock)
  expect(stderr).toContain('git merge --ff-only')
  expect([status, state()]).toEqual([1, before])
})

test('a release makes one commit, no tag, and a folder with valid checksums', () => {
  tier(['long'])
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
