// The faults of the memory disk: which bytes and names it loses and when, and that it loses nothing else.
import { expect, test } from 'vitest'
import { createMemoryDisk, createSeededRandom, type MemoryDisk } from '../../src/index.ts'

function text(world: MemoryDisk, file: string): string {
  return Buffer.from(world.readFile(file)).toString()
}

async function synced(world: MemoryDisk, name: string, content: string): Promise<void> {
  const file = world.disk.create(name)
  file.write([Buffer.from(content)], 0)
  await file.datasync()
  await world.disk.syncDirectory('/')
}

test('unsynced writes survive a process crash, but can be lost in a later power loss', async () => {
  const world = createMemoryDisk()
  await synced(world, '/a', 'synced')
  world.disk.open('/a').write([Buffer.from('WRITTEN')], 0)
  world.crash({ powerLoss: false })
  expect(text(world, '/a')).toBe('WRITTEN')
  world.crash({ powerLoss: true })
  expect(text(world, '/a')).toBe('synced')
})

test('a power loss can keep any subset of the unsynced sectors', async () => {
  const outcomes = new Set<string>()
  for (let seed = 1; seed <= 200; seed += 1) {
    const world = createMemoryDisk({ random: createSeededRandom(seed) })
    await synced(world, '/a', '.'.repeat(1024))
    world.disk.open('/a').write([Buffer.from('x'.repeat(1024))], 0)
    world.crash({ powerLoss: true })
    outcomes.add(text(world, '/a').replace(/(.)\1+/g, '$1'))
  }
  expect([...outcomes].toSorted()).toEqual(['.', '.x', 'x', 'x.'])
})

test('a created, deleted or renamed file is durable only after its directory is synced (G8)', async () => {
  const world = createMemoryDisk()
  await synced(world, '/a', 'a')
  const file = world.disk.create('/b')
  file.write([Buffer.from('b')], 0)
  await file.datasync()
  world.disk.unlink('/a')
  world.crash({ powerLoss: true })
  expect(world.paths()).toEqual(['/a'])
  world.disk.rename('/a', '/c')
  await world.disk.syncDirectory('/')
  world.crash({ powerLoss: true })
  expect(world.paths()).toEqual(['/c'])
})

test('a sync covers earlier writes but not later writes', async () => {
  const world = createMemoryDisk()
  await synced(world, '/a', '....')
  const file = world.disk.open('/a')
  file.write([Buffer.from('1')], 0)
  const first = file.datasync()
  file.write([Buffer.from('2')], 1)
  await first
  world.crash({ powerLoss: true })
  expect(text(world, '/a')).toBe('1...')
})

test('after a failed sync, the next sync succeeds without making the earlier writes durable (G4)', async () => {
  const world = createMemoryDisk()
  await synced(world, '/a', '....')
  const file = world.disk.open('/a')
  file.write([Buffer.from('lost')], 0)
  world.failNext('sync', 1, 'EIO')
  await expect(file.datasync()).rejects.toMatchObject({ code: 'EIO' })
  await file.datasync()
  expect(text(world, '/a')).toBe('lost')
  world.crash({ powerLoss: true })
  expect(text(world, '/a')).toBe('....')
})

test('after a crash, calls of the dead process throw and its syncs never finish', async () => {
  const world = createMemoryDisk()
  const { disk } = world
  const file = disk.create('/a')
  disk.lock('/lock')
  let ended = false
  void file.datasync().then(() => (ended = true))
  world.crash({ powerLoss: false })
  expect(() => file.write([Buffer.from('x')], 0)).toThrow(/dead/)
  expect(() => disk.list('/')).toThrow(/dead/)
  await Promise.resolve()
  await Promise.resolve()
  expect(ended).toBe(false)
  world.disk.lock('/lock').release()
})

test('a crash in onBoundary happens before the operation takes effect', () => {
  const world = createMemoryDisk()
  const file = world.disk.create('/a')
  const seen: string[] = []
  world.onBoundary = (operation, path) => {
    seen.push(`${operation} ${path}`)
    world.crash({ powerLoss: false })
  }
  expect(() => file.write([Buffer.from('x')], 0)).toThrow(/dead/)
  expect(seen).toEqual(['write /a'])
  expect(world.sizeOf('/a')).toBe(0)
})

test('the memory disk refuses writes beyond its capacity, and deleting a file frees the space', () => {
  const world = createMemoryDisk({ capacityBytes: 10 })
  const file = world.disk.create('/a')
  file.write([Buffer.alloc(8)], 0)
  expect(world.disk.freeBytes('/')).toBe(2)
  expect(world.disk.totalBytes('/')).toBe(10)
  expect(() => file.write([Buffer.alloc(4)], 8)).toThrow(/no space/)
  file.write([Buffer.alloc(8)], 0)
  world.disk.unlink('/a')
  expect(world.disk.freeBytes('/')).toBe(10)
})

test('a write beyond the quota fails with EDQUOT, although freeBytes still reports space', () => {
  const world = createMemoryDisk({ capacityBytes: 100, quotaBytes: 10 })
  const file = world.disk.create('/a')
  file.write([Buffer.alloc(10)], 0)
  expect(() => file.write([Buffer.alloc(1)], 10)).toThrow(expect.objectContaining({ code: 'EDQUOT' }))
  expect(world.disk.freeBytes('/')).toBe(90)
})

test('the memory disk can flip bits, misdirect a write, lose a file and copy itself', () => {
  const world = createMemoryDisk()
  const file = world.disk.create('/a')
  world.misdirectNextWrite(2)
  file.write([Buffer.from('ab')], 0)
  file.write([Buffer.from('c')], 0)
  expect([...world.readFile('/a')]).toEqual([99, 0, 97, 98])
  const copy = world.copy()
  world.flipBits('/a', 0, 1)
  expect([...world.readFile('/a')]).toEqual([98, 0, 97, 98])
  expect([...copy.readFile('/a')]).toEqual([99, 0, 97, 98])
  world.lose('/a')
  world.crash({ powerLoss: true })
  expect(world.paths()).toEqual([])
})

test('syncs take a random time within the configured latency, and finish out of order', async () => {
  const due: { at: number; callback: () => void }[] = []
  const timers = {
    after: (at: number, callback: () => void) => {
      due.push({ at, callback })
      return { cancel: () => {} }
    },
    endOfTurn: (callback: () => void) => callback(),
  }
  const world = createMemoryDisk({ timers, random: createSeededRandom(3), syncLatencyMs: [1, 3000] })
  const ended: string[] = []
  for (const name of ['/a', '/b', '/c', '/d']) {
    const file = world.disk.create(name)
    void file.datasync().then(() => ended.push(name))
  }
  expect(due.every(({ at }) => at >= 1 && at <= 3000)).toBe(true)
  for (const { callback } of due.toSorted((a, b) => a.at - b.at)) callback()
  await Promise.resolve()
  await Promise.resolve()
  await Promise.resolve()
  expect(ended.toSorted()).toEqual(['/a', '/b', '/c', '/d'])
  expect(ended).not.toEqual(['/a', '/b', '/c', '/d'])
})
