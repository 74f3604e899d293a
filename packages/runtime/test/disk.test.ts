// One suite for both disks: the real one and the one in memory keep the same promises.
import fs from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import { afterAll, describe, expect, test } from 'vitest'
import { createMemoryDisk, createRealDisk, type AsyncDisk, DiskError } from '../src/index.ts'

const made: string[] = []
const disks: readonly [string, () => { disk: AsyncDisk; root: string }][] = [
  [
    'the real disk',
    () => {
      const root = fs.mkdtempSync(path.join(os.tmpdir(), 'quorate-disk-'))
      made.push(root)
      return { disk: createRealDisk(), root }
    },
  ],
  ['the memory disk', () => ({ disk: createMemoryDisk().disk, root: '/' })],
]

afterAll(() => {
  for (const root of made) fs.rmSync(root, { recursive: true, force: true })
})

function codeOf(run: () => unknown): string {
  try {
    run()
  } catch (error) {
    return error instanceof DiskError ? error.code : String(error)
  }
  return 'none'
}

describe.each(disks)('%s', (_name, make) => {
  test('a file returns the buffers that were written at a position, and a read past its end is short', async () => {
    const { disk, root } = make()
    const file = disk.create(path.join(root, 'a'))
    file.write([Buffer.from('abc'), new Uint8Array(0), Buffer.from('def')], 5)
    await file.datasync()
    expect(file.size()).toBe(11)
    expect([...file.read(3, 4)]).toEqual([0, 0, 97, 98])
    expect(Buffer.from(file.read(8, 100)).toString()).toBe('def')
    expect(file.read(11, 5)).toHaveLength(0)
    const memory = Buffer.alloc(4)
    expect(Buffer.from(file.read(9, 4, memory)).toString()).toBe('ef')
    expect(memory.toString()).toBe('ef\0\0')
    expect(Buffer.from(file.read(5, 6, memory)).toString()).toBe('abcdef')
    file.write([Buffer.from('XY')], 6)
    expect(Buffer.from(file.read(5, 6)).toString()).toBe('aXYdef')
    file.close()
  })

  test('create fails for an existing file, and open fails for a missing file', () => {
    const { disk, root } = make()
    const name = path.join(root, 'a')
    expect(codeOf(() => disk.open(name))).toBe('ENOENT')
    disk.create(name).close()
    expect(codeOf(() => disk.create(name))).toBe('EEXIST')
    expect(disk.exists(name)).toBe(true)
    expect(disk.exists(path.join(name, 'below'))).toBe(false)
    expect(disk.open(name).size()).toBe(0)
    expect(codeOf(() => disk.create(path.join(root, 'missing', 'a')))).toBe('ENOENT')
  })

  test('list returns the names of files and directories in sorted order', () => {
    const { disk, root } = make()
    disk.makeDirectory(path.join(root, 'd', 'e'))
    disk.makeDirectory(path.join(root, 'd', 'e'))
    for (const name of ['c', 'a', 'b']) disk.create(path.join(root, 'd', name)).close()
    expect(disk.list(path.join(root, 'd'))).toEqual(['a', 'b', 'c', 'e'])
    expect(codeOf(() => disk.list(path.join(root, 'missing')))).toBe('ENOENT')
  })

  test.each(['rename', 'replace'] as const)(
    '%s overwrites the target file, and an open handle still reads the old file',
    async (way) => {
      const { disk, root } = make()
      const [from, to] = [path.join(root, 'new'), path.join(root, 'old')]
      const old = disk.create(to)
      old.write([Buffer.from('old')], 0)
      const fresh = disk.create(from)
      fresh.write([Buffer.from('new')], 0)
      await disk[way](from, to)
      await disk.syncDirectory(root)
      expect(disk.exists(from)).toBe(false)
      expect(Buffer.from(disk.open(to).read(0, 9)).toString()).toBe('new')
      disk.unlink(to)
      expect(codeOf(() => disk.unlink(to))).toBe('ENOENT')
      expect(Buffer.from(old.read(0, 9)).toString()).toBe('old')
      await expect(disk.syncDirectory(path.join(root, 'missing'))).rejects.toMatchObject({ code: 'ENOENT' })
    },
  )

  test('a lock cannot be taken again until it is released', () => {
    const { disk, root } = make()
    const lock = disk.lock(path.join(root, 'lock'))
    expect(codeOf(() => disk.lock(path.join(root, 'lock')))).toBe('LOCKED')
    lock.release()
    disk.lock(path.join(root, 'lock')).release()
  })

  test('a disk reports its free and total bytes', () => {
    const { disk, root } = make()
    expect(disk.freeBytes(root)).toBeGreaterThan(0)
    expect(disk.totalBytes(root)).toBeGreaterThanOrEqual(disk.freeBytes(root))
  })

  test('writeZeros completes even if the file is closed meanwhile', async () => {
    const { disk, root } = make()
    const file = disk.create(path.join(root, 'a'))
    file.write([Buffer.from('abcdef')], 0)
    const written = file.writeZeros?.(1, 3)
    file.close()
    await written
    const again = disk.open(path.join(root, 'a'))
    expect(Buffer.from(again.read(0, 9)).toString('latin1')).toBe('a\0\0\0ef')
    again.close()
  })

  test('a new file is read into any number of buffers, and a read past its end is short', async () => {
    const { disk, root } = make()
    const name = path.join(root, 'a')
    const bytes = Uint8Array.from({ length: 3_000 }, (_, at) => at % 251)
    const missing = disk.openForReading(name).then((file) => file.read([new Uint8Array(1)], 0))
    await expect(missing).rejects.toMatchObject({ code: 'ENOENT' })
    await disk.writeNewFile(name, bytes)
    await expect(disk.writeNewFile(name, bytes)).rejects.toMatchObject({ code: 'EEXIST' })
    const file = await disk.openForReading(name)
    // One system call fills at most 1,024 buffers.
    const buffers = Array.from({ length: 1_500 }, () => new Uint8Array(2))
    expect(await file.read(buffers, 1)).toBe(2_999)
    expect(Buffer.concat(buffers).subarray(0, -1).equals(bytes.subarray(1))).toBe(true)
    expect(await file.read(buffers, 3_000)).toBe(0)
    await file.close()
    await disk.remove(name)
    expect(disk.list(root)).toEqual([])
  })

  test('a sync completes even if the file is closed meanwhile', async () => {
    const { disk, root } = make()
    const file = disk.create(path.join(root, 'a'))
    file.write([Buffer.from('abc')], 0)
    const synced = file.datasync()
    file.close()
    await expect(synced).resolves.toBeUndefined()
  })
})
