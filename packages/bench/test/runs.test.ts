// The table of named runs, and the command lines that start them.
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { checkout } from '@quorate/harness'
import { expect, it } from 'vitest'
import { namedRuns } from '../src/runs/runs.ts'

const names = namedRuns.map(({ name }) => name)
const read = (file: string): string => readFileSync(path.join(checkout, file), 'utf8')

function start(name: 'bench' | 'harness', ...args: string[]) {
  const program = path.join(checkout, `packages/${name}/dist/main-${name}.js`)
  const { status, stdout, stderr } = spawnSync(process.execPath, [program, ...args], { encoding: 'utf8' })
  return { status, stdout, stderr }
}

it('the help lists each named benchmark run', () => {
  const help = start('bench', '--help').stdout
  expect(names.filter((name) => !help.includes(`\n  ${name} `))).toEqual([])
})

it('each npm script and each alias in the harness starts a run that exists', () => {
  for (const text of [read('package.json'), start('harness', 'list').stdout]) {
    const started = [...text.matchAll(/bench(?:\.js| --) run ([\w-]+)/g)].map(([, name]) => name)
    expect(started.length).toBeGreaterThan(0)
    expect(names).toEqual(expect.arrayContaining(started))
  }
})

it('the harness forwards the flags, the output and the exit code of a benchmark run', () => {
  expect(start('harness', 'run', 'locks', '--help').stdout).toContain('--waiters')
  expect(start('harness', 'run', 'locks', '--waiters', '0')).toEqual({
    status: 2,
    stdout: '',
    stderr:
      'locks is a named run; for the workload, type: npm run harness -- run --workload locks\n' +
      '--waiters must be positive integers, such as 10,100\n',
  })
})
