import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { createRealDisk } from '@quorate/runtime'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { chooseOptions, deleteCluster, readCluster, writeCluster } from '../../src/dev/data-directory.ts'
import { planNodes, portsOf } from '../../src/dev/plan.ts'
import { busyPorts } from '../../src/dev/ports.ts'
import { runningNodes } from '../../src/dev/running.ts'
import { UsageError } from '../../src/exit-code.ts'
import { openTerminal } from '../support/fake-cache.ts'
import { freeDevPort } from '../support/shell.ts'

const MIB = 1_048_576
let directory: string
const cluster = { nodes: 3, shards: 8, port: 7400, maxBytes: 268_435_456 }
beforeEach(() => {
  directory = mkdtempSync(path.join(tmpdir(), 'quorate-dev-'))
})
afterEach(() => rmSync(directory, { recursive: true }))

test('a missing or empty directory has no dev cluster, and a directory that dev wrote returns its settings', () => {
  expect(readCluster(path.join(directory, 'none'))).toBeNull()
  expect(readCluster(directory)).toBeNull()
  writeCluster(directory, cluster)
  mkdirSync(path.join(directory, 'n1'))
  expect(readCluster(directory)).toEqual(cluster)
})

test('only its owner can enter a directory that dev creates', () => {
  const data = path.join(directory, 'data')
  writeCluster(data, cluster)
  expect(statSync(data).mode & 0o777).toBe(0o700)
})

test('dev --fresh refuses to delete a directory that contains foreign files', async () => {
  writeFileSync(path.join(directory, 'thesis.txt'), 'years of work')
  const { code, err } = await openTerminal().type('dev', '--fresh', '--data', directory)
  expect(code).toBe(2)
  expect(err).toContain('thesis.txt')
  writeCluster(directory, cluster)
  expect(() => readCluster(directory)).toThrow(UsageError)
  expect(readdirSync(directory)).toContain('thesis.txt')
})

test.each(['.DS_Store', '._n1', 'Icon\r', 'Thumbs.db', 'desktop.ini', '.directory', 'lost+found'])(
  'dev ignores and keeps %j, which a file manager or the file system has made',
  (name) => {
    writeFileSync(path.join(directory, name), '')
    expect(readCluster(directory)).toBeNull()
    writeCluster(directory, cluster)
    expect(readCluster(directory)).toEqual(cluster)
    deleteCluster(directory)
    expect(readdirSync(directory)).toEqual([name])
  },
)

test('a damaged quorate-dev.json is refused', () => {
  for (const text of ['', '[]', '{"format":2}', '{"format":1,"nodes":"3","shards":8,"port":1}']) {
    writeFileSync(path.join(directory, 'quorate-dev.json'), text)
    expect(() => readCluster(directory), text).toThrow(UsageError)
  }
})

test('deleting a dev cluster removes the node directories, their logs and quorate-dev.json', () => {
  writeCluster(directory, cluster)
  mkdirSync(path.join(directory, 'n1', 'log'), { recursive: true })
  writeFileSync(path.join(directory, 'n1.log'), '')
  deleteCluster(directory)
  expect(readdirSync(directory)).toEqual([])
})

test('dev takes omitted options from its directory, and refuses options that contradict the directory', () => {
  const stored = { nodes: 5, shards: 2, port: 7800, maxBytes: 0 }
  expect(chooseOptions({}, null)).toEqual(cluster)
  expect(chooseOptions({ nodes: 5 }, stored)).toEqual(stored)
  expect(() => chooseOptions({ shards: 3 }, stored)).toThrow('--shards 3 conflicts')
  expect(() => chooseOptions({ port: 7400 }, stored)).toThrow(UsageError)
  expect(() => chooseOptions({ maxBytes: 1e9 }, stored)).toThrow(
    '--max-bytes 1GB conflicts with the existing cluster, which was created with --max-bytes 0',
  )
  // A cluster that was made before there was a limit has none.
  writeFileSync(path.join(directory, 'quorate-dev.json'), '{"format":1,"nodes":5,"shards":2,"port":7800}')
  expect(readCluster(directory)).toEqual(stored)
})

test('dev refuses a size limit below 12 MiB per shard, and the default limit grows with the number of shards', () => {
  expect(() => chooseOptions({ maxBytes: 95 * MIB, shards: 8 }, null)).toThrow(
    '8 shards need a size limit of at least 96 MiB, got 99614720 bytes; raise the limit or reduce the number of shards to 7',
  )
  expect(() => chooseOptions({ maxBytes: 11 * MIB }, null)).toThrow(
    '1 shard needs a size limit of at least 12 MiB',
  )
  expect(chooseOptions({ maxBytes: 96 * MIB, shards: 8 }, null).maxBytes).toBe(96 * MIB)
  expect(chooseOptions({ shards: 100 }, null).maxBytes).toBe(1_200 * MIB)
})

test('a small --max-bytes without --shards reduces the number of shards, and the next run keeps that number', () => {
  const small = chooseOptions({ maxBytes: 64 * MIB }, null)
  expect(small.shards).toBe(5)
  expect(chooseOptions({ maxBytes: 64 * MIB }, small)).toEqual(small)
  expect(chooseOptions({ maxBytes: 12 * MIB }, null).shards).toBe(1)
  expect(chooseOptions({ maxBytes: 1024 * MIB }, null).shards).toBe(8)
  expect(chooseOptions({ maxBytes: 0 }, null).shards).toBe(8)
})

test('dev gives its nodes consecutive client ports, peer ports 100 higher, and operator ports 200 higher', () => {
  const plan = planNodes(cluster, directory)
  expect(plan.map(({ id, clientAddress, peerAddress }) => [id, clientAddress, peerAddress])).toEqual([
    ['n1', '127.0.0.1:7400', '127.0.0.1:7500'],
    ['n2', '127.0.0.1:7401', '127.0.0.1:7501'],
    ['n3', '127.0.0.1:7402', '127.0.0.1:7502'],
  ])
  expect(portsOf(cluster)).toEqual([7400, 7500, 7600, 7401, 7501, 7601, 7402, 7502, 7602])
  expect(plan[1]?.command).toContain(
    '--bootstrap n1=127.0.0.1:7500,n2=127.0.0.1:7501,n3=127.0.0.1:7502 --shards 8 --max-bytes 268435456',
  )
})

test('dev finds the name and pid of a node that already runs in its directory', async () => {
  const plan = planNodes({ nodes: 3, shards: 1, port: 7400, maxBytes: 0 }, directory)
  const locks = plan.map((node) => {
    mkdirSync(node.directory)
    return path.join(node.directory, 'lock')
  })
  const held = createRealDisk().lock(locks[0] ?? '')
  // The owner of this lock ran before the machine was started; another process may have its number now.
  const stale = { pid: process.pid, started: '5', machineBoot: 'another one', nonce: 'abc' }
  writeFileSync(locks[1] ?? '', JSON.stringify(stale))
  expect(runningNodes(plan)).toEqual([{ name: `n1 (pid ${process.pid})`, pid: process.pid }])
  held.release()
  expect(runningNodes(plan)).toEqual([])
})

test('dev refuses ports that overlap with another cluster, lists them, and suggests a free --port', async () => {
  const port = await freeDevPort(2)
  const servers = portsOf({ nodes: 2, port }).map((taken) => createServer().listen(taken, '127.0.0.1'))
  await Promise.all(servers.map((server) => once(server, 'listening')))
  try {
    const typed = ['dev', '--nodes', '2', '--port', `${port + 100}`, '--data', directory]
    const { code, err } = await openTerminal().type(...typed)
    expect(code).toBe(1)
    expect(err).toContain(`ports ${port + 100}, ${port + 101}, ${port + 200}, ${port + 201} are in use`)
    const taken = [100, 200, 300].map((above) => `${port + above}-${port + above + 1}`)
    expect(err).toContain(
      `${taken[0]} for clients, ${taken[1]} for peers, ${taken[2]} for operators; --port `,
    )
    const free = Number(/--port (\d+) is free/.exec(err)?.[1])
    expect(await busyPorts(portsOf({ nodes: 2, port: free }))).toEqual([])
  } finally {
    for (const server of servers) server.close()
  }
})

test('dev names a port that is in use, exits 1, and writes nothing', async () => {
  const port = await freeDevPort(1)
  const server = createServer().listen(port, '127.0.0.1')
  await once(server, 'listening')
  try {
    expect(await busyPorts([port])).toEqual([port])
    const { code, err } = await openTerminal().type(
      'dev',
      '--nodes',
      '1',
      '--port',
      `${port}`,
      '--data',
      directory,
    )
    expect(code).toBe(1)
    expect(err).toContain(`port ${port} is in use`)
    expect(readdirSync(directory)).toEqual([])
  } finally {
    server.close()
  }
})
