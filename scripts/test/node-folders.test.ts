// Checks which folder (here: room) of `node` may import which. No row names a folder above it, so there is no cycle.
import { existsSync, readFileSync, readdirSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { importsOf, packages } from './imports-of.ts'

/** The loose files that every room may import: types, settings, the turn and small tools, which know no room. */
const ground = [
  'context',
  'settings',
  'event',
  'status',
  'node',
  'requests',
  'turn',
  'journal',
  'timeouts',
  'rpc-client',
  'client-records',
  'overloads',
]

/** The rooms from the ground floor up. docs/internals/node.md says what each room is for. */
const rooms: Readonly<Record<string, readonly string[]>> = {
  heartbeat: [],
  access: [],
  shares: [],
  pubsub: ['access'],
  links: ['access', 'heartbeat'],
  group: ['heartbeat'],
  checkpoint: ['group'],
  near: ['group'],
  locks: ['group'],
  watch: ['group', 'near'],
  shard: ['group', 'locks', 'near', 'watch'],
  hosting: ['checkpoint', 'group', 'heartbeat', 'near', 'shard', 'watch'],
  fitness: ['checkpoint', 'group', 'heartbeat'],
  members: ['fitness', 'group', 'heartbeat', 'hosting', 'links'],
  moving: ['shard'],
  flight: ['checkpoint', 'group', 'hosting'],
  life: [
    'checkpoint',
    'fitness',
    'flight',
    'group',
    'heartbeat',
    'hosting',
    'links',
    'members',
    'moving',
    'near',
    'pubsub',
    'shares',
    'watch',
  ],
  report: ['group', 'hosting', 'life', 'members'],
  doors: ['access', 'locks', 'members', 'near', 'report', 'shares', 'watch'],
  recover: ['members'],
}

const sources = path.join(packages, 'node', 'src')
const roomOf = (file: string): string => file.split('/', 1)[0]?.replace(/\.ts$/, '') ?? ''
const known = Object.keys(rooms)

test('every folder is a room of the table', () => {
  const files = readdirSync(sources, { recursive: true, encoding: 'utf8' }).filter((file) =>
    file.endsWith('.ts'),
  )
  const folders = new Set(files.filter((file) => file.includes(path.sep)).map(roomOf))
  expect([...folders].toSorted()).toEqual(known.toSorted())
  for (const file of ground) expect(existsSync(path.join(sources, `${file}.ts`))).toBe(true)
})

test('docs/internals/node.md has the same table, from the top floor down', () => {
  const page = readFileSync(path.join(packages, '../docs/internals/node.md'), 'utf8')
  const rows = [...page.matchAll(/^\| `(\w+)\/` \|.*\| ?([\w, ]*)\|$/gm)]
  const table = rows.map(([, room, below = '']) => [room, below.match(/\w+/g)?.toSorted() ?? []])
  expect(table.toReversed()).toEqual(Object.entries(rooms).map(([room, below]) => [room, below.toSorted()]))
})

test('no room may know one above it', () => {
  for (const [at, [, below]] of Object.entries(rooms).entries())
    expect(below.filter((room) => known.indexOf(room) >= at)).toEqual([])
})

test.each([...known, ...ground])('%s imports only what the table allows', (room) => {
  const allowed = new Set([room, ...ground, ...(rooms[room] ?? [])])
  const wrong = importsOf('node', 'src')
    .filter(({ file, from }) => roomOf(file) === room && from.startsWith('.'))
    .map(({ file, from }) => [file, path.posix.join(path.posix.dirname(file), from)] as const)
    .filter(([, to]) => !allowed.has(roomOf(to)))
  expect(wrong).toEqual([])
})
