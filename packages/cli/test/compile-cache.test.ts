// The command loads compiled code only from a folder that no other user can write.
import { chmodSync, mkdtempDisposableSync, rmdirSync, statSync, symlinkSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { expect, it, onTestFinished, vi } from 'vitest'

const { privateFolderIn } = createRequire(import.meta.url)('../bin/compile-cache.js')

function emptyFolder(): string {
  const folder = mkdtempDisposableSync(path.join(tmpdir(), 'quorate-cache-'))
  onTestFinished(() => folder.remove())
  return folder.path
}

it('the folder is made private, and is used again', () => {
  const parent = emptyFolder()
  const folder = privateFolderIn(parent)
  expect([statSync(folder).mode & 0o777, privateFolderIn(parent)]).toEqual([0o700, folder])
})

it('a folder that others can write, a link, and a missing parent give no cache', () => {
  const parent = emptyFolder()
  const folder = privateFolderIn(parent)
  chmodSync(folder, 0o777)
  expect(privateFolderIn(parent)).toBeNull()
  rmdirSync(folder)
  symlinkSync(emptyFolder(), folder)
  expect([privateFolderIn(parent), privateFolderIn(path.join(parent, 'missing'))]).toEqual([null, null])
})

it('a folder of another user gives no cache', () => {
  const otherUid = process.getuid() + 1
  const spy = vi.spyOn(process, 'getuid').mockReturnValue(otherUid)
  onTestFinished(() => spy.mockRestore())
  expect(privateFolderIn(emptyFolder())).toBeNull()
})
