// A new call, Redis family, adapter or command needs a row in `run breadth`. The lists come from the product's own sources.
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { checkout } from '@quorate/harness'
import { expect, test } from 'vitest'
import { commandsByCategory } from '../../../../redis-commands/src/categories.ts'
import { breadthJobs } from '../../../src/runs/breadth/breadth.ts'

const covered = new Set(breadthJobs.flatMap(({ covers }) => covers))
const read = (file: string): string => readFileSync(path.join(checkout, file), 'utf8')
const captures = (text: string, pattern: RegExp): string[] =>
  Array.from(text.matchAll(pattern), ([, found = '']) => found)

/** The calls without a row, by their reason. */
const exempt: Readonly<Record<string, string>> = {
  'They return what the client knows, without a request.': 'Cache.on Cache.shardMap Cache.topology',
  'They change the cluster under the other rows, and take as long as its moves. `--scale` times moves.': `Admin.apply Admin.cancel
    Admin.drain Admin.label Admin.pause Admin.removeNode Admin.resume Admin.setCopies Admin.settled Admin.transferLeader Admin.undrain`,
  'An operator calls them once for each application.': 'Admin.createToken Admin.revokeToken',
}

/** Returns each method of the interfaces that the client exports, such as `Cache.get`. */
function publicCalls(): string[] {
  const exported = new Set(read('packages/client/src/index.ts').match(/\w+/g))
  const sources = readdirSync(path.join(checkout, 'packages/client/src/api')).map((file) =>
    read(`packages/client/src/api/${file}`),
  )
  const calls = [...sources.join('\n').matchAll(/^export interface (\w+)([^]*?)(?:^\}|\{\}$)/gm)]
    // `Cache` and `Keyspace` inherit from `Counting`, which has no export of its own.
    .filter(([, name = '']) => exported.has(name) || name === 'Counting')
    .flatMap(([, name, body = '']) =>
      captures(body, /^ {2}([a-z]\w*)\??[<(]/gm).map((method) => `${name}.${method}`),
    )
  return [...new Set(calls)]
}

test('each public call of the client has a row, or a reason to have none', () => {
  const timed = [...covered].filter((name) => /^[A-Z]\w+\./.test(name))
  const excused = Object.values(exempt).flatMap((names) => names.split(/\s+/))
  expect([...timed, ...excused].toSorted()).toEqual(publicCalls().toSorted())
})

test.each(Object.entries(commandsByCategory))('a row times a Redis command of the family %s', (_, names) => {
  expect(names.filter((name) => covered.has(name))).not.toEqual([])
})

test('rows time the Redis commands that have no data type of their own', () => {
  expect([...covered]).toEqual(expect.arrayContaining(['publish', 'eval', 'multi', 'blmove', 'scan']))
})

test('each command has a row, unless it moves no data or only one key', () => {
  const names = readdirSync(path.join(checkout, 'packages/cli/src/commands')).map(
    (file) => path.parse(file).name,
  )
  const others = `bench certificate clients completion config dev doctor events finalize-upgrade health hot incr invalidate locate lock moves
    node nodes rebalance recover replay ring serve set shard shard-slots shards status token top touch watch`
  // `quorate redis` copies keys only once, and needs a cluster of the previous release for that.
  const exempted = [...others.split(/\s+/), 'redis']
  expect(names.filter((name) => !covered.has(`quorate ${name}`)).toSorted()).toEqual(exempted.toSorted())
})

test('each adapter has a row', () => {
  const { exports } = JSON.parse(read('package.json')) as { exports: object }
  const untimed = Object.keys(exports).filter((entry) => !covered.has(path.posix.join('quorate', entry)))
  expect(untimed).toEqual(['.', './node', './testing', './checker', './package.json'])
})

test('each job has a name of its own, and its yardstick is a job', () => {
  const names = breadthJobs.map(({ name }) => name)
  expect(names).toEqual([...new Set(names)])
  expect(names).toEqual(expect.arrayContaining(breadthJobs.flatMap(({ yardstick }) => yardstick)))
})
