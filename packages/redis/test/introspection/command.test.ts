// COMMAND, compared with what redis-server 8.8 reports. To record suite/command-info.txt anew, start that server, and run this file with
// RECORD_REDIS_PORT set to its port. That needs redis-cli.
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { MapReply, SetReply, StatusReply } from '@quorate/protocol'
import { expect, it } from 'vitest'
import type { Context } from '../../src/context.ts'
import { commands, requestOf } from '../../src/dispatch/execute-command.ts'
import { modelClient } from '../support/model-client.ts'
import { ModelStore } from '../support/model-store.ts'

const RECORDED = new URL('../../suite/command-info.txt', import.meta.url)
/** Redis lacks the first, and has the second only as a sentinel. */
const FOREIGN = ['delifeq', 'sentinel']

interface Search {
  readonly type: string
  readonly spec: object
}
interface KeySpec {
  readonly flags: string[]
  readonly begin_search: Search
  readonly find_keys: Search
}
type Info = [string, number, string[], number, number, number, string[], string[], KeySpec[], Info[]]

/** Shows a reply as `redis-cli --json` does. */
function jsonOf(reply: unknown): unknown {
  if (Array.isArray(reply)) return reply.map(jsonOf)
  if (reply instanceof SetReply) return jsonOf(reply.members)
  if (reply instanceof MapReply)
    return Object.fromEntries(reply.entries.map(([key, value]) => [key, jsonOf(value)]))
  return reply instanceof StatusReply ? reply.text : reply
}

const searchText = ({ type, spec }: Search): string =>
  `${type}(${Object.entries(spec)
    .map((field) => field.join('='))
    .join()})`

/** Returns one line for the command and one for each subcommand. The lines leave out only the notes of key specs, which are prose. */
function linesOf([name, arity, flags, first, last, step, categories, tips, specs, children]: Info): string[] {
  const keys = specs.map(
    (spec) => `[${spec.flags.join()} ${searchText(spec.begin_search)} ${searchText(spec.find_keys)}]`,
  )
  const line = [name, arity, ...flags, `${first}/${last}/${step}`, ...categories, ...tips.toSorted(), ...keys]
  return [line.join(' '), ...children.flatMap(linesOf)]
}

const nameIn = (line: string): string => line.slice(0, line.indexOf(' '))

const { send } = modelClient(new ModelStore())
const all = await commands['command']?.run([Buffer.from('INFO')], {} as Context, requestOf([]))
const ours = (jsonOf(all) as Info[]).flatMap(linesOf).toSorted()
const names = ours.map(nameIn)

const port = process.env['RECORD_REDIS_PORT']
if (port !== undefined) {
  const json = execFileSync('redis-cli', ['-p', port, '--json', 'command'], { encoding: 'utf8' })
  const lines = (JSON.parse(json) as Info[]).flatMap(linesOf).filter((line) => names.includes(nameIn(line)))
  writeFileSync(
    RECORDED,
    `# What redis-server 8.8 reports about the port's commands; see test/introspection/command.test.ts.\n${lines.toSorted().join('\n')}\n`,
  )
}
const recorded = readFileSync(RECORDED, 'utf8').trim().split('\n').slice(1)

it('COMMAND describes every command and subcommand as Redis does', () => {
  expect(ours.filter((line) => !FOREIGN.includes(nameIn(line)))).toEqual(recorded)
})

const list = async (...args: string[]) => ((await send('command', 'list', ...args)) as string[]).toSorted()

it('COMMAND LIST names all commands and subcommands, or those that pass its filter', async () => {
  expect(await list()).toEqual(names.toSorted())
  expect(await list('filterby', 'pattern', 'CONFIG*')).toEqual([
    'config',
    'config|get',
    'config|help',
    'config|resetstat',
    'config|set',
  ])
  expect(await list('filterby', 'module', 'json')).toEqual([])
  expect(await list('filterby', 'aclcat', 'nosuch')).toEqual([])
  const blocking = recorded.filter((line) => line.includes('@blocking')).map(nameIn)
  expect(await list('FILTERBY', 'ACLCAT', 'Blocking')).toEqual(blocking)
})

it.each(['x', 'filterby pattern', 'filterby x y', 'filterby pattern a b'])(
  'COMMAND LIST %s is a syntax error',
  async (args) => {
    expect(await send('command', 'list', ...args.split(' '))).toBe('-ERR syntax error')
  },
)

it('COMMAND INFO finds a subcommand by its full name, and describes all commands without a name', async () => {
  expect(await send('command', 'info', 'CONFIG|GET', 'get|x')).toEqual([
    expect.arrayContaining(['config|get', -3]),
    null,
  ])
  expect(await send('command', 'info')).toHaveLength(Number(await send('command', 'count')))
})

it('COMMAND GETKEYS finds the keys of WATCH, and the target of ZUNIONSTORE', async () => {
  expect(await send('command', 'getkeys', 'watch', 'a', 'b')).toEqual(['a', 'b'])
  expect(await send('command', 'getkeys', 'zunionstore', 'to', '1', 'from', 'weights', '2')).toEqual([
    'to',
    'from',
  ])
})
