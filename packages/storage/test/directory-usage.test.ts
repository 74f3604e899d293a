import { randomBytes } from 'node:crypto'
import fs from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import { createRealDisk, DiskError, type FileUsage } from '@quorate/runtime'
import { expect, onTestFinished, test } from 'vitest'
import { sumUsage } from '../src/directory-usage.ts'

const MIB = 2 ** 20
const walk = (directory: string): AsyncIterable<FileUsage> =>
  createRealDisk().walk?.(directory) ?? expect.unreachable('the real disk cannot be walked')

function directoryWith(mebibytesByFile: Readonly<Record<string, number>>): string {
  const root = fs.mkdtempSync(path.join(os.tmpdir(), 'quorate-usage-'))
  onTestFinished(() => fs.rmSync(root, { recursive: true }))
  for (const [name, mebibytes] of Object.entries(mebibytesByFile)) {
    fs.mkdirSync(path.dirname(path.join(root, name)), { recursive: true })
    fs.writeFileSync(path.join(root, name), randomBytes(mebibytes * MIB), { flush: true })
  }
  return root
}

test('each file of a data directory counts for one part', async () => {
  const root = directoryWith({
    'log/a.seg': 1,
    'state/a.ldb': 2,
    'state/values/a.val': 4,
    ballast: 2,
    'flight/log': 1,
  })
  const { logBytes, tableBytes, valueFileBytes, otherBytes, files } = await sumUsage(walk(root))
  const mebibytes = [logBytes, tableBytes, valueFileBytes, otherBytes].map((bytes) => Math.round(bytes / MIB))
  expect([mebibytes, files]).toEqual([[1, 2, 4, 3], 9])
})

test('a walk skips files that vanish meanwhile, but fails without its directory', async () => {
  const root = directoryWith({ 'log/a': 0, 'log/b': 0 })
  const depths: number[] = []
  for await (const { names } of walk(root)) {
    depths.push(names.length)
    if (names.length === 2) fs.rmSync(path.join(root, 'log'), { recursive: true })
  }
  expect(depths).toEqual([1, 2])
  await expect(sumUsage(walk(path.join(root, 'log')))).rejects.toThrow(DiskError)
})
