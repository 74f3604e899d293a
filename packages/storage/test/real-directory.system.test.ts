// A whole data directory on the real disk, with LevelDB.
import fs from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import { createRealDisk, createSeededRandom } from '@quorate/runtime'
import { afterEach, beforeEach, expect, test } from 'vitest'
import {
  inspectStorage,
  openLevelStateStore,
  openStorage,
  type OpenStateStore,
  type Storage,
} from '../src/index.ts'
import { created, entries, hardState, head, logOf, replicaOf } from './log/rig.ts'

let directory = ''
beforeEach(() => {
  directory = fs.mkdtempSync(path.join(os.tmpdir(), 'quorate-storage-'))
})
afterEach(() => fs.rmSync(directory, { recursive: true, force: true }))

interface Opened {
  readonly storage: Storage
  /** Flushes and waits until everything appended is synced. */
  readonly sync: () => Promise<void>
}

const data = (): string => path.join(directory, 'data', 'n1')

async function open(
  openStateStore: OpenStateStore = openLevelStateStore,
  at: string = data(),
): Promise<Opened> {
  let wake = (): void => {}
  let last = 0
  const storage = await openStorage({
    disk: createRealDisk(),
    clock: { monotonicMs: () => performance.now(), wallMs: () => Date.now() },
    timers: {
      after: (delayMs, callback) => {
        const timer = setTimeout(callback, delayMs)
        return { cancel: () => clearTimeout(timer) }
      },
      endOfTurn: (callback) => void setImmediate(callback),
    },
    random: createSeededRandom(process.pid),
    directory: at,
    name: 'n1',
    openStateStore,
    segmentBytes: 64 * 1024,
    onSynced: (ticket) => {
      last = ticket
      wake()
    },
    onFailure: (error) => {
      throw error
    },
  })
  const sync = (): Promise<void> =>
    new Promise((resolve) => {
      const ticket = storage.log.append(
        hardState(1, (replicaOf(storage, 1)?.hardState.currentTerm ?? 0) + 50, null),
      )
      wake = () => {
        if (last >= ticket) resolve()
      }
      storage.log.flush()
    })
  return { storage, sync }
}

test('synced records survive several boots while segments are rolled and deleted', async () => {
  const first = await open()
  first.storage.log.append(created(1))
  await first.sync()
  for (let index = 1; index <= 30; index += 1) {
    first.storage.log.append(entries(1, index, index, 1, 9000))
    if (index % 3 === 0) await first.sync().catch(() => {})
  }
  await expect(open()).rejects.toMatchObject({ code: 'IN_USE' })
  const checkpoint = await first.storage.store.checkpoint(
    [{ head: { ...head(1, 25), generation: await first.storage.store.nextGeneration() }, changes: [] }],
    first.storage.log.syncedPosition,
  )
  first.storage.log.append({
    kind: 'compacted',
    group: 1,
    incarnation: 1,
    index: 20,
    term: 1,
    checkpoint,
    configuration: new Uint8Array(1),
    configurationIndex: 0,
  })
  await first.storage.writeFile('map', Buffer.from('epoch 7'))
  await first.storage.close()
  for (let boot = 2; boot <= 3; boot += 1) {
    const { storage } = await open()
    expect(storage.identity.boot).toBe(boot)
    expect(storage.replicas[0]?.head?.appliedIndex).toBe(25)
    expect(replicaOf(storage, 1)).toMatchObject({ state: 'live', lastIndex: 30, compacted: { index: 20 } })
    expect(logOf(storage, 1)).toHaveLength(10)
    expect(Buffer.from(storage.readFile('map') ?? []).toString()).toBe('epoch 7')
    expect(storage.lowOnSpace).toBe(false)
    await storage.close()
  }
})

test("a first start that a power loss interrupted can be repeated, even if LevelDB's manifest was not synced", async () => {
  const cutOff = open(async (state) => {
    fs.mkdirSync(state)
    fs.writeFileSync(path.join(state, 'CURRENT'), 'MANIFEST-000001\n')
    fs.writeFileSync(path.join(state, 'MANIFEST-000001'), '')
    throw new Error('no power')
  })
  await expect(cutOff).rejects.toThrow('no power')
  const { storage } = await open()
  expect(storage.identity.boot).toBe(2)
  await storage.close()
  // From now on the store may hold data.
  fs.truncateSync(path.join(data(), 'state', 'CURRENT'))
  await expect(open()).rejects.toMatchObject({ code: 'DAMAGED' })
})

test('the files of Finder and Explorer disturb neither the first start nor a later one', async () => {
  const litter = (folder: string): void => {
    for (const name of ['.DS_Store', 'Thumbs.db', '._000003.log', '._log-00000001.seg'])
      fs.writeFileSync(path.join(data(), folder, name), 'not ours')
  }
  fs.mkdirSync(data(), { recursive: true })
  litter('.')
  await (await open()).storage.close()
  for (const folder of ['log', 'state', 'guard']) litter(folder)
  const { storage } = await open()
  expect(storage.identity.boot).toBe(2)
  await storage.close()
})

test('A8: a directory on a real disk is refused if its node.json is missing', async () => {
  await (await open()).storage.close()
  fs.rmSync(path.join(data(), 'node.json'))
  await expect(open()).rejects.toMatchObject({ code: 'DAMAGED' })
})

/** Asks the kernel whether a file is locked, if it can tell. */
function isLocked(file: string): boolean {
  const { ino } = fs.statSync(file)
  return process.platform !== 'linux' || fs.readFileSync('/proc/locks', 'utf8').includes(`:${ino} `)
}

test('a process can open a directory only once, even through a symbolic link or with concurrent calls', async () => {
  fs.mkdirSync(data(), { recursive: true })
  const link = path.join(directory, 'link')
  fs.symlinkSync(data(), link)
  const outcomes = await Promise.allSettled([open(), open(openLevelStateStore, link), open()])
  const opened = outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? [outcome.value] : []))
  const refused = outcomes.flatMap((outcome) => (outcome.status === 'rejected' ? [outcome.reason] : []))
  expect(opened).toHaveLength(1)
  expect(refused).toEqual([1, 2].map(() => expect.objectContaining({ code: 'IN_USE' })))
  await expect(open(openLevelStateStore, link)).rejects.toMatchObject({ code: 'IN_USE' })
  // If LevelDB had been asked a second time, the kernel would have taken the lock away.
  for (const database of ['guard', 'state']) expect(isLocked(path.join(data(), database, 'LOCK'))).toBe(true)
  await opened[0]?.storage.close()
  await (await open(openLevelStateStore, link)).storage.close()
})

test('a directory is refused and left untouched while an older release in another container locks its state store', async () => {
  const { storage } = await open()
  const { dirId } = storage.identity
  await storage.close()
  const before = fs.readFileSync(path.join(data(), 'node.json'), 'utf8')
  // The process id belongs to another machine, so nothing can be told from it.
  const lock = JSON.stringify({ pid: 2 ** 30, started: '1', machineBoot: 'another', nonce: 'aa' })
  fs.writeFileSync(path.join(data(), 'lock'), lock)
  const running = await openLevelStateStore(path.join(data(), 'state'), dirId)
  await expect(open()).rejects.toMatchObject({ code: 'IN_USE' })
  expect(fs.readFileSync(path.join(data(), 'node.json'), 'utf8')).toBe(before)
  expect(fs.readFileSync(path.join(data(), 'lock'), 'utf8')).toBe(lock)
  await running.close()
  await (await open()).storage.close()
})

test('the files of an interrupted first start are kept while another opener holds their state store', async () => {
  const cutOff = open(async () => {
    throw new Error('killed')
  })
  await expect(cutOff).rejects.toThrow('killed')
  const running = await openLevelStateStore(path.join(data(), 'state'), 'of another start')
  const files = fs.readdirSync(path.join(data(), 'state'))
  await expect(open()).rejects.toMatchObject({ code: 'IN_USE' })
  expect(fs.readdirSync(path.join(data(), 'state'))).toEqual(files)
  await running.close()
  await (await open()).storage.close()
})

test('a guard database that a power loss has torn is recreated, and keeps its LOCK file', async () => {
  await (await open()).storage.close()
  const guard = path.join(data(), 'guard')
  const lock = fs.statSync(path.join(guard, 'LOCK')).ino
  for (const torn of [/^CURRENT$/, /^MANIFEST-/, /[.]log$/]) {
    const name = fs.readdirSync(guard).find((each) => torn.test(each)) ?? 'none'
    fs.truncateSync(path.join(guard, name))
    await (await open()).storage.close()
    expect(fs.statSync(path.join(guard, 'LOCK')).ino).toBe(lock)
  }
})

test('value files begin with format 11, outlast a restart, and are left alone by an inspection (rule 46)', async () => {
  const values = path.join(data(), 'state', 'values')
  const rows = ['a', 'b', 'c'].map((key) => ({
    kind: 1,
    slot: 0,
    key: Buffer.from(key),
    value: Buffer.alloc(5_000, key),
  }))
  let { storage, sync } = await open()
  const write = (row) =>
    storage.store.checkpoint([{ head: head(1, 0), changes: [row] }], storage.log.syncedPosition)
  storage.log.append(created(1))
  await sync()
  await storage.store.nextGeneration()
  await storage.raiseFormat(9)
  await write(rows[0])
  expect(fs.existsSync(values)).toBe(false)
  await storage.raiseFormat(11)
  await write(rows[1])
  await storage.close()
  ;({ storage } = await open())
  await write(rows[2])
  expect((await storage.store.getMany(1, 1, rows)).map((value) => Buffer.from(value))).toEqual(
    rows.map(({ value }) => value),
  )
  await storage.close()

  for (const name of ['00000007.val', '._00000001.val']) fs.writeFileSync(path.join(values, name), 'torn')
  const stateOfReplica = async () => {
    const options = {
      disk: createRealDisk(),
      directory: data(),
      name: 'n1',
      openStateStore: openLevelStateStore,
    }
    return (await inspectStorage(options)).replicas[0].state
  }
  expect(await stateOfReplica()).toBe('live')
  expect(fs.readdirSync(values)).toHaveLength(4)
  await (await open()).storage.close()
  expect(fs.readdirSync(values).toSorted()).toEqual(['._00000001.val', '00000001.val', '00000002.val'])
  fs.rmSync(values, { recursive: true })
  expect(await stateOfReplica()).toBe('condemned')
})

test.each([
  ['LevelDB', 10],
  ['a value file', 5_000],
])('a node whose directory was replaced changes nothing there, with a row for %s', async (_, valueBytes) => {
  const { storage: old } = await open()
  await old.store.nextGeneration()
  await old.raiseFormat(11)
  const other = path.join(directory, 'other')
  const { storage: successor } = await open(openLevelStateStore, other)
  await successor.raiseFormat(11)
  await successor.close()
  const content = (): string[][] =>
    fs.readdirSync(data(), { recursive: true, encoding: 'utf8' }).map((name) => {
      const file = path.join(data(), name)
      return fs.statSync(file).isFile() ? [name, fs.readFileSync(file).toString('base64')] : [name]
    })
  fs.rmSync(data(), { recursive: true })
  fs.renameSync(other, data())
  const before = content()

  const row = { kind: 1, slot: 0, key: Buffer.from('a'), value: Buffer.alloc(valueBytes) }
  const refusal = /deleted or replaced/
  await expect(old.writeFile('map', Buffer.from('old'))).rejects.toThrow(refusal)
  await expect(
    old.store.checkpoint([{ head: head(1, 0), changes: [row] }], old.log.syncedPosition),
  ).rejects.toThrow(refusal)
  await old.close()
  expect(content()).toEqual(before)
})
