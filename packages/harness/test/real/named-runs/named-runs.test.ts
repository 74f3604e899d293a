// The table of named runs, and their flags.
import { Command } from 'commander'
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, it } from 'vitest'
import {
  addFlags,
  amount,
  count,
  duration,
  optional,
  reproduceCommand,
  text,
  toggle,
} from '../../../src/shared/command-line/flags.ts'
import { checkout } from '../../../src/real/install/package.ts'
import { runs } from '../../../src/real/named-runs/named-runs.ts'
import { parseSimArguments } from '../../../src/simulator/command-line/arguments.ts'

const read = (file: string): string => readFileSync(path.join(checkout, file), 'utf8')

it('each run that an npm script starts, or that the guide lists with its needs, exists', () => {
  const names = runs.map(({ name }) => name)
  const started = [...read('package.json').matchAll(/quorate-harness\.js run ([\w-]+)"/g)].map(
    ([, name]) => name,
  )
  expect(started.length).toBeGreaterThan(0)
  expect(names).toEqual(expect.arrayContaining(started))
  const table = read('docs/contributing/harness.md').split('| needs | runs |')[1]?.split('\n\n')[0] ?? ''
  const listed = [...table.matchAll(/`([\w-]+)`(?=[^|\n]*\|$)/gm)].map(([, name]) => name)
  expect(listed.length).toBeGreaterThan(0)
  expect(names).toEqual(expect.arrayContaining(listed))
})

function parse(...given: string[]): Record<string, string | number | boolean | undefined> {
  const command = new Command().exitOverride().configureOutput({ writeErr: () => {} })
  addFlags(command, {
    shards: count('', 8),
    killEvery: duration('s', amount('', 0)),
    grow: toggle(''),
    rate: optional(text('')),
    out: optional(text('')),
  })
  return command.parse(given, { from: 'user' }).opts()
}

it('omitted flags of a named run have their defaults', () => {
  expect(parse()).toEqual({ shards: 8, killEvery: 0, grow: false })
})

it('the command that reproduces a named run has all its flags except --out', () => {
  expect(reproduceCommand(parse('--kill-every', '0.5', '--grow', '--out', 'results'), 'elastic')).toBe(
    'npm run harness -- run elastic --shards 8 --kill-every 0.5 --grow',
  )
})

it.each([
  ['--shards', '0'],
  ['--shards', '1.5'],
  ['--kill-every', 'often'],
  ['--kill-every', '-1'],
  ['--kill-every', '5M'],
])('a named run refuses %s %s', (flag, value) => {
  expect(() => parse(flag, value)).toThrow(/is invalid/)
})

it.each([
  ['30', 30],
  ['30s', 30],
  ['2m', 120],
  ['1.1h', 3_960],
  ['5000ms', 5],
])('the harness and the simulator take %s for %d seconds', (given, seconds) => {
  expect(parse('--kill-every', given)['killEvery']).toBe(seconds)
  expect(parseSimArguments(['--seed', '1', '--time', given]).common.seconds).toBe(seconds)
})

it('every flag of a named run that describes a length of time takes a duration', () => {
  const times = runs
    .flatMap(({ flags }) => Object.values(flags))
    .filter(({ about }) => /seconds|in ms|duration|time limit/.test(about))
  expect(times.length).toBeGreaterThan(0)
  expect(times.filter(({ placeholder }) => placeholder !== 'duration')).toEqual([])
})
