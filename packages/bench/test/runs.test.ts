// The table of named runs, and the command lines that start them.
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { checkout } from '@quorate/harness'
import { expect, it } from 'vitest'
import { namedRuns } from '../src/runs/runs.ts'

const names = namedRuns.map(({ name }) => name)
const read = (file: string): string => readFileSync(path.join(checkout, file), 'utf8')

function start(...args: string[]) {
  const program = path.join(checkout, 'packages/bench/src/main-bench.ts')
  const { status, stdout, stderr } = spawnSync(process.execPath, [program, ...args], { encoding: 'utf8' })
  return { status, stdout, stderr }
}

it('the help lists each named benchmark run', () => {
  const help = start('--help').stdout
  expect(names.filter((name) => !help.includes(`\n  ${name} `))).toEqual([])
})

it('each npm script starts a run that exists', () => {
  const started = [...read('package.json').matchAll(/bench\.ts run ([\w-]+)/g)].map(([, name]) => name)
  expect(started.length).toBeGreaterThan(0)
  expect(names).toEqual(expect.arrayContaining(started))
})

it('a benchmark run has its own help, and exits 2 at a wrong flag', () => {
  expect(start('run', 'breadth', '--help').stdout).toContain('--only')
  expect(start('run', 'breadth', '--only', 'no such job')).toEqual({
    status: 2,
    stdout: '',
    stderr: '--only: no job matches no such job\n',
  })
})
