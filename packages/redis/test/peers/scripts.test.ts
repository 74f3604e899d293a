// Loaded scripts are known at every node, and after a restart.
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { shaOf } from '@quorate/redis-commands'
import { expect, it, onTestFinished } from 'vitest'
import { Peers } from '../../src/peers/peers.ts'
import { ScriptFiles, type ScriptFilesOptions } from '../../src/peers/script-files.ts'
import { SharedScripts } from '../../src/peers/shared-scripts.ts'
import { ScriptCache, scriptCache } from '../../src/state/script-cache.ts'
import { createSharedState } from '../../src/server/shared-state.ts'
import { startNodes } from '../support/node-ports.ts'
import { PortMesh } from '../support/port-mesh.ts'
import { testRuntime } from '../support/test-runtime.ts'

const source = Buffer.from('return 1')
const sha = Buffer.from(shaOf(source))

function createNodes() {
  const root = mkdtempSync(path.join(tmpdir(), 'quorate-scripts-'))
  const mesh = new PortMesh()
  const started: ScriptFiles[] = []
  onTestFinished(async () => {
    await Promise.all(started.map((files) => files.clear()))
    rmSync(root, { recursive: true, force: true })
  })
  const directoryOf = (number: number): string => path.join(root, String(number))
  const start = (number: number, options: Partial<ScriptFilesOptions> = {}, now = () => 0): SharedScripts => {
    const files = new ScriptFiles({ directory: directoryOf(number), hasSpace: () => true, ...options })
    started.push(files)
    return new SharedScripts(new ScriptCache(), new Peers(mesh.link(number)), files, {
      ...testRuntime,
      clock: { ...testRuntime.clock, monotonicMs: now },
    })
  }
  return { mesh, start, directoryOf }
}

it('a loaded script outlasts the loss of its node and a restart of the other', async () => {
  const { mesh, start } = createNodes()
  start(2)
  await start(1).load(source)
  mesh.down.add(1)
  expect(await start(2).fetch(sha)).toBe(true)
})

it('a node that was down during SCRIPT LOAD gets the script from a peer, and a known script causes no request', async () => {
  const { mesh, start } = createNodes()
  const [one, other] = [start(1), start(2)]
  mesh.down.add(2)
  await one.load(source)
  expect(await other.fetch(sha)).toBe(false)
  mesh.down.clear()
  expect(await other.fetch(sha)).toBe(true)
  const { requests } = mesh
  await Promise.all([one.load(source), one.fetch(sha), other.fetch(sha)])
  expect(mesh.requests).toBe(requests)
})

it('a node that has missed SCRIPT FLUSH sends its script to the peers when a client loads it again', async () => {
  const { mesh, start } = createNodes()
  let now = 0
  const [one, other] = [start(1), start(2, {}, () => now)]
  await other.load(source)
  mesh.down.add(2)
  await one.flush()
  mesh.down.clear()
  now += 1_000
  await other.load(source)
  mesh.down.add(2)
  expect(await one.fetch(sha)).toBe(true)
})

it('SCRIPT FLUSH removes a script from the memory and the files of all nodes, also during a search for it', async () => {
  const { start } = createNodes()
  start(2)
  await start(1).load(source)
  const [one, other] = [start(1), start(2)]
  await Promise.all([one.fetch(sha), one.flush()])
  expect([await one.fetch(sha), await other.fetch(sha), await start(2).fetch(sha)]).toEqual([
    false,
    false,
    false,
  ])
})

it('a file whose text does not have its SHA-1 is deleted instead of run', async () => {
  const { start, directoryOf } = createNodes()
  await start(1).load(source)
  writeFileSync(path.join(directoryOf(1), String(sha)), 'return 2')
  expect(await start(1).fetch(sha)).toBe(false)
  expect(readdirSync(directoryOf(1))).toEqual([])
})

it('SCRIPT LOAD succeeds without space or with an unusable directory, and a later one writes the file', async () => {
  const { start, directoryOf } = createNodes()
  let hasSpace = false
  const node = start(1, { hasSpace: () => hasSpace })
  expect(await node.load(source)).toBe(String(sha))
  expect(() => readdirSync(directoryOf(1))).toThrow('ENOENT')
  hasSpace = true
  await node.load(source)
  expect(readdirSync(directoryOf(1))).toEqual([String(sha)])
  writeFileSync(directoryOf(2), 'no directory')
  expect(await start(2).load(source)).toBe(String(sha))
})

it('the files stay within their bound, also across a restart', async () => {
  const { start, directoryOf } = createNodes()
  const load = async (numbers: readonly number[]): Promise<string[]> => {
    const node = start(1, { bytesMax: 3 * 4_096 })
    return Promise.all(numbers.map((number) => node.load(Buffer.from(`return ${number}`))))
  }
  await load([1, 2])
  const shas = await load([3, 4, 5, 6])
  expect(readdirSync(directoryOf(1)).toSorted()).toEqual(shas.slice(1).toSorted())
})

it('EVALSHA runs a script that only a peer has in the order of its pipeline, also inside MULTI', async () => {
  const mesh = new PortMesh()
  const cache = new ScriptCache()
  await new SharedScripts(cache, new Peers(mesh.link(2)), null, testRuntime).flush()
  const [append, get] = [
    "return redis.call('APPEND', KEYS[1], 'b')",
    "return redis.call('GET', KEYS[1])",
  ].map((text) => cache.load(Buffer.from(text)).sha)
  scriptCache.clear()
  const { open } = await startNodes(['n1'])
  const { ask } = await open(createSharedState(undefined, { link: mesh.link(1) }))
  expect(await ask('APPEND k a', `EVALSHA ${append} 1 k`, 'APPEND k c')).toEqual([':1', ':2', ':3'])
  expect(await ask('MULTI', `EVALSHA ${get} 1 k`, 'EXEC')).toEqual(['+OK', '+QUEUED', '*1', 'abc'])
  expect(await ask(`EVALSHA ${'0'.repeat(40)} 0`, 'PING')).toEqual([
    expect.stringMatching(/^-NOSCRIPT/),
    '+PONG',
  ])
})

const withFirstNode = [{ name: 'n1', isOwn: false, isActive: true }]

it('a node that joins copies the loaded scripts once, and tries again if its peer does not answer', async () => {
  const { mesh, start } = createNodes()
  await start(1).load(source)
  // After a restart, the script is only in a file.
  start(1)
  let now = 0
  const joined = start(2, {}, () => now)
  mesh.down.add(1)
  await joined.catchUp(withFirstNode)
  mesh.down.clear()
  now += 1_000
  await joined.catchUp(withFirstNode)
  const { requests } = mesh
  now += 600_000
  await joined.catchUp(withFirstNode)
  expect(mesh.requests).toBe(requests)
  mesh.down.add(1)
  expect(await start(2).fetch(sha)).toBe(true)
})
