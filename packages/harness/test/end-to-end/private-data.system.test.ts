// The other users of a machine cannot read a node's data, whatever the umask of its process.
import { execFile } from 'node:child_process'
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { promisify } from 'node:util'
import { afterEach, beforeEach, expect, test } from 'vitest'

/** Stores a value that is large enough for a value file, and writes flight recordings. Prints the umask at the end. */
const APPLICATION = `
import { connect } from '@quorate/client'
import { createNode } from '@quorate/node'
import { setTimeout as sleep } from 'node:timers/promises'
process.umask(0)
const node = createNode({ name: 'n1', dataDirectory: process.argv[1], shards: 1, settings: { checkpointMsMin: 10, checkpointMsMax: 50 } })
await node.start()
const cache = await connect(node.endpoint, { timeout: 30_000 })
await cache.set('key', 'secret'.repeat(2_000))
while (node.status().shards.some(({ checkpointIndex, lastIndex }) => checkpointIndex < lastIndex)) await sleep(10)
await node.record()
await cache.close()
await node.stop()
console.log(String(process.umask(0)))
`

let root = ''
beforeEach(() => {
  root = fs.mkdtempSync(path.join(tmpdir(), 'quorate-private-'))
})
afterEach(() => fs.rmSync(root, { recursive: true }))

async function runNode(directory: string): Promise<void> {
  const args = ['--input-type=module', '-e', APPLICATION, directory]
  const cwd = path.resolve(import.meta.dirname, '../..')
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd })
  expect(stdout).toBe('0\n')
}

const modeOf = (...names: string[]): number => fs.statSync(path.join(root, ...names)).mode & 0o7777
const openEntries = (): string[] => fs.readdirSync(root).filter((name) => (modeOf(name) & 0o077) !== 0)

test('a node creates its data directory for its owner alone', async () => {
  await runNode(path.join(root, 'data'))
  expect([modeOf('data'), modeOf('data/state/values')]).toEqual([0o700, 0o700])
})

test("everything that a node creates in the operator's directory is private, and that directory keeps its mode", async () => {
  fs.chmodSync(root, 0o2775)
  await runNode(root)
  expect(fs.readdirSync(root)).toEqual(expect.arrayContaining(['flight', 'guard', 'log', 'plan', 'state']))
  expect([openEntries(), modeOf()]).toEqual([[], 0o2775])
})

test("a start makes the data of an earlier release private, and leaves the operator's files alone", async () => {
  await runNode(root)
  fs.mkdirSync(path.join(root, 'notes'))
  for (const name of ['flight', 'guard', 'log', 'plan', 'state', 'notes'])
    fs.chmodSync(path.join(root, name), name === 'plan' ? 0o644 : 0o755)
  await runNode(root)
  expect(openEntries()).toEqual(['notes'])
})
