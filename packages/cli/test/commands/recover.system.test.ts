// Two of three nodes are lost for good, and the last one goes on alone.
import { createHash } from 'node:crypto'
import { chownSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { binPath } from '../../src/bin-path.ts'
import { freePort, quorate, type Running, start, until } from '../support/shell.ts'

let folder = ''
const running = new Map<string, Running>()

beforeEach(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'quorate-recover-'))
})

afterEach(async () => {
  await stopAll()
  await rm(folder, { recursive: true, force: true })
})

const SERVICE = 12_345

const filesIn = (directory: string): string[] => [
  directory,
  ...readdirSync(directory, { recursive: true, encoding: 'utf8' }).map((name) => path.join(directory, name)),
]

/** Returns a hash of each file, with its owner and the time of its last change. */
const contentOf = (directory: string): readonly (readonly [string, string, number, number])[] =>
  filesIn(directory).map((file) => {
    const { uid, mtimeMs } = statSync(file)
    const bytes = statSync(file).isFile() ? readFileSync(file) : ''
    return [file, createHash('sha256').update(bytes).digest('hex'), uid, mtimeMs]
  })

async function stopAll(): Promise<void> {
  for (const { child } of running.values()) child.kill('SIGTERM')
  for (const { exit } of running.values()) await exit
  running.clear()
}

test.each([
  ['', false],
  [', even if slots have moved since it stopped', true],
])('recover --unsafe lets the last node serve its data%s', async (_, hasMoved) => {
  const places: { readonly name: string; readonly listen: string; readonly peers: string }[] = []
  for (const name of ['n1', 'n2', 'n3'])
    places.push({ name, listen: `127.0.0.1:${await freePort()}`, peers: `127.0.0.1:${await freePort()}` })
  const bootstrap = places.map(({ name, peers }) => `${name}=${peers}`).join(',')
  const serve = ({ name, listen, peers }: (typeof places)[number]): void => {
    const place = [
      '--id',
      name,
      '--data',
      path.join(folder, name),
      '--listen',
      listen,
      '--peer-listen',
      peers,
    ]
    running.set(
      name,
      start([process.execPath, binPath, 'serve', ...place, '--bootstrap', bootstrap, '--shards', '2']),
    )
  }
  const logs = (): string => [...running.values()].map((one) => one.err()).join('\n')
  places.forEach(serve)
  const [first, second] = places
  if (first === undefined || second === undefined) throw new Error('unreachable')
  const endpoints = ['--endpoints', first.listen]
  await until(async () => (await quorate('health', ...endpoints)).code === 0 || undefined, logs, 60_000)
  expect((await quorate('set', 'a', '1', ...endpoints)).code).toBe(0)
  if (hasMoved) {
    const stopped = running.get('n1')
    stopped?.child.kill('SIGTERM')
    await stopped?.exit
    const moved = await quorate(
      'shard',
      'move',
      '--to',
      '1',
      '--slots',
      '0-16383',
      '--yes',
      '--wait',
      '--endpoints',
      second.listen,
    )
    if (moved.code !== 0) throw new Error(moved.err)
  }
  await stopAll()
  for (const lost of ['n2', 'n3']) await rm(path.join(folder, lost), { recursive: true })

  const command = ['recover', '--id', 'n1', '--data', path.join(folder, 'n1'), '--lost', 'n2,n3']
  expect(await quorate(...command)).toMatchObject({ code: 2, err: expect.stringContaining('--unsafe') })
  // Root types it; the node runs as another user, to whom the directory belongs.
  const isRoot = process.getuid?.() === 0
  if (isRoot) for (const file of filesIn(path.join(folder, 'n1'))) chownSync(file, SERVICE, SERVICE)
  const before = contentOf(path.join(folder, 'n1'))
  const planned = await quorate(...command, '--unsafe', '--dry-run')
  expect(contentOf(path.join(folder, 'n1'))).toEqual(before)
  expect(planned.out).toMatch(/^SHARD +LAST +ALSO ON\nmeta +\d+\/\d+ +-\n1 .*\n2 .*\n$/)
  expect(planned.code).toBe(10)
  const done = await quorate(...command, '--unsafe', '--yes', '-o', 'json')
  expect(done.code, done.err).toBe(0)
  expect(JSON.parse(done.out)).toMatchObject({ node: 'n1', lost: ['n2', 'n3'], recovered: true })
  const strange = filesIn(path.join(folder, 'n1')).filter((file) => isRoot && statSync(file).uid !== SERVICE)
  expect(strange).toEqual([])

  serve(first)
  const found = await until(
    async () => {
      const answer = await quorate('get', 'a', ...endpoints)
      return answer.code === 0 ? answer : undefined
    },
    logs,
    60_000,
  )
  expect(found.out.trim()).toBe('1')
  const { nodes } = JSON.parse((await quorate('rebalance', 'status', ...endpoints, '-o', 'json')).out) as {
    nodes: { name: string }[]
  }
  expect(nodes.map(({ name }) => name)).toEqual(['n1'])
})
