import fs from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { makePrivate } from '../../src/real/permissions.ts'

let directory = ''
beforeEach(() => {
  directory = fs.mkdtempSync(path.join(tmpdir(), 'quorate-modes-'))
  // Kubernetes sets this mode on a volume with `fsGroup`.
  fs.chmodSync(directory, 0o2775)
})
afterEach(() => {
  vi.restoreAllMocks()
  fs.rmSync(directory, { recursive: true })
})

const mode = (): number => fs.statSync(directory).mode & 0o7777

test('a directory that becomes private still passes its group on to new files', () => {
  makePrivate(directory)
  expect(mode()).toBe(0o2700)
})

test('the target of a symbolic link keeps its mode', () => {
  const link = path.join(directory, 'link')
  fs.symlinkSync(directory, link)
  makePrivate(link)
  expect(mode()).toBe(0o2775)
})

test("another user's directory, or a missing one, causes no error", () => {
  vi.spyOn(fs, 'chmodSync').mockImplementation(() => {
    throw Object.assign(new Error('operation not permitted'), { code: 'EPERM' })
  })
  for (const file of [directory, path.join(directory, 'missing')])
    expect(() => makePrivate(file)).not.toThrow()
})
