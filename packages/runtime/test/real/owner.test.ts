import { chownSync, lstatSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { createRealDisk, chownAllToParent } from '../../src/index.ts'

/** A user who has nothing else to do with this. */
const SERVICE = 12_345
const isRoot = process.getuid?.() === 0

let directory = ''
beforeEach(() => {
  directory = mkdtempSync(path.join(tmpdir(), 'quorate-owner-'))
})
afterEach(() => rmSync(directory, { recursive: true }))

const ownerOf = (name: string): number => lstatSync(path.join(directory, name)).uid

// Only root can give a file away.
test.runIf(isRoot)("files that root creates in another user's directory belong to that user", async () => {
  chownSync(directory, SERVICE, SERVICE)
  const disk = createRealDisk()
  disk.makeDirectory(path.join(directory, 'log/old'))
  disk.create(path.join(directory, 'log/old/file')).close()
  const lock = disk.lock(path.join(directory, 'lock'))
  expect(['log', 'log/old', 'log/old/file', 'lock'].map(ownerOf)).toEqual(Array(4).fill(SERVICE))
  lock.release()
  mkdirSync(path.join(directory, 'state'))
  writeFileSync(path.join(directory, 'state/LOCK'), '')
  chownAllToParent(path.join(directory, 'state'))
  expect(['state', 'state/LOCK'].map(ownerOf)).toEqual([SERVICE, SERVICE])
})

test('files that a user creates stay owned by that user', () => {
  createRealDisk().create(path.join(directory, 'file')).close()
  chownAllToParent(directory)
  expect(ownerOf('file')).toBe(process.getuid?.() ?? 0)
})
