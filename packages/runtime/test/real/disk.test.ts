// Answers of the operating system that this machine does not give by itself, and what the real disk makes of them.
import fs from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { createRealDisk } from '../../src/index.ts'

let directory = ''
beforeEach(() => {
  directory = fs.mkdtempSync(path.join(os.tmpdir(), 'quorate-disk-'))
})
afterEach(() => {
  vi.restoreAllMocks()
  fs.rmSync(directory, { recursive: true, force: true })
})

/** The answer of virtiofs: transfers of 1 MiB, and 51,200 free blocks of 4 KiB. */
const virtiofs = {
  type: 0,
  bsize: 1_048_576,
  blocks: 262_144,
  bfree: 51_200,
  bavail: 51_200,
  files: 0,
  ffree: 0,
}
const [FREE, TOTAL] = [200 * 1_048_576, 1_073_741_824]

function sizes(): number[] {
  const disk = createRealDisk()
  return [disk.freeBytes(directory), disk.totalBytes(directory)]
}

test('disk sizes are computed from `frsize`, not from the size of a transfer', () => {
  vi.spyOn(fs, 'statfsSync').mockReturnValue({ ...virtiofs, frsize: 4096 })
  expect(sizes()).toEqual([FREE, TOTAL])
})

test('exists throws if the lookup fails, instead of reporting the file as missing', () => {
  const loop = path.join(directory, 'loop')
  fs.symlinkSync(loop, loop)
  expect(() => createRealDisk().exists(loop)).toThrow(expect.objectContaining({ code: 'ELOOP' }))
})

test("an error that Node has no name for gets the system's name for its errno", () => {
  const error = Object.assign(new Error('Unknown system error -122, write'), {
    code: 'Unknown system error -122',
    errno: -os.constants.errno.EDQUOT,
  })
  vi.spyOn(fs, 'writeSync').mockImplementation(() => {
    throw error
  })
  const file = createRealDisk().create(path.join(directory, 'a'))
  expect(() => file.write([Buffer.from('a')], 0)).toThrow(expect.objectContaining({ code: 'EDQUOT' }))
  file.close()
})

test('locking on a file system without hard links fails with ENOLCK and leaves no files', () => {
  for (const code of ['EPERM', 'ENOTSUP']) {
    vi.spyOn(fs, 'linkSync').mockImplementation(() => {
      throw Object.assign(new Error(`${code}: link`), { code, errno: -1 })
    })
    expect(() => createRealDisk().lock(path.join(directory, 'lock'))).toThrow(
      expect.objectContaining({
        code: 'ENOLCK',
        message: expect.stringContaining('does not support hard links'),
      }),
    )
    expect(fs.readdirSync(directory)).toEqual([])
  }
})

test('writeZeros continues after partial writes, and reports ENOSPC', async () => {
  const { write } = fs
  const file = createRealDisk().create(path.join(directory, 'a'))
  const taken: number[] = []
  let room = 4_000
  const partly = (
    descriptor: number,
    bytes: Uint8Array,
    from: number,
    length: number,
    position: number,
    done: (error: Error | null, written: number, buffer: Uint8Array) => void,
  ): void => {
    if (room === 0)
      return void setImmediate(done, Object.assign(new Error('full'), { code: 'ENOSPC' }), 0, bytes)
    const part = Math.min(length, 1_000, room)
    room -= part
    taken.push(position)
    write(descriptor, bytes, from, part, position, done)
  }
  vi.spyOn(fs, 'write').mockImplementation(partly as typeof fs.write)
  await file.writeZeros?.(10, 2_500)
  expect([taken, file.size()]).toEqual([[10, 1_010, 2_010], 2_510])
  await expect(file.writeZeros?.(0, 9_000)).rejects.toMatchObject({ code: 'ENOSPC' })
  file.close()
})

test('a rename succeeds if its callback is called without arguments, as on Deno', async () => {
  vi.spyOn(fs, 'rename').mockImplementation((_from, _to, done) => done())
  await expect(createRealDisk().replace('a', 'b')).resolves.toBeUndefined()
})

test('a write of several buffers continues wherever the system has cut it short', () => {
  const whole = Buffer.from('abcde')
  for (let cut = 0; cut <= whole.length; cut += 1) {
    vi.spyOn(fs, 'writevSync').mockImplementation((descriptor, _buffers, position) =>
      fs.writeSync(descriptor, whole, 0, cut, position),
    )
    const file = createRealDisk().create(path.join(directory, `${cut}`))
    file.write(
      ['ab', '', 'cde'].map((text) => Buffer.from(text)),
      1,
    )
    expect(Buffer.from(file.read(0, 9)).toString()).toBe('\0abcde')
    file.close()
  }
})
