// LevelDB keeps old versions of a row while a view is open. No read may return one of them afterwards.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createSeededRandom } from '@quorate/runtime'
import { expect, it } from 'vitest'
import { openLevelEngine } from '../../../src/state/leveldb/engine.ts'

const KEYS = 300
const BATCHES = 160
const ROWS_PER_BATCH = 20
const ROW_BYTES_MAX = 50_000

it('the engine returns the newest version of each row while an open view keeps old versions', async () => {
  const root = mkdtempSync(join(tmpdir(), 'quorate-versions-'))
  // A small buffer makes LevelDB write and merge tables all the time.
  const engine = await openLevelEngine(root, {
    writeBufferBytes: 1024 * 1024,
    tableBytes: 1024 * 1024,
  })
  try {
    const random = createSeededRandom(1)
    const keys = Array.from({ length: KEYS }, (_, at) => Buffer.from(`row-${String(at).padStart(3, '0')}`))
    const versions = new Uint32Array(KEYS)
    const view = engine.openView(Buffer.from('a'), Buffer.from('z'))
    const old: string[] = []
    for (let written = 0; written < BATCHES; written += 1) {
      const batch = engine.newBatch()
      for (let row = 0; row < ROWS_PER_BATCH; row += 1) {
        const at = Math.floor(random.next() * random.next() * KEYS)
        const value = Buffer.alloc(4 + Math.floor(random.next() * ROW_BYTES_MAX))
        value.writeUInt32LE((versions[at] = (versions[at] ?? 0) + 1))
        batch.put(keys[at] ?? Buffer.alloc(0), value)
      }
      await batch.write()
      const found = await engine.getMany(keys)
      found.forEach((value, at) => {
        const version = value === undefined ? 0 : Buffer.from(value).readUInt32LE()
        if (version !== versions[at]) old.push(`row ${at}: version ${version}, written ${versions[at]}`)
      })
    }
    await view.close()
    expect(old).toEqual([])
  } finally {
    await engine.close()
    rmSync(root, { recursive: true, force: true })
  }
})

it('a write waits for look-ups that began before the previous write, so that LevelDB keeps no old versions', async () => {
  const root = mkdtempSync(join(tmpdir(), 'quorate-outdated-'))
  const engine = await openLevelEngine(root)
  const write = async (key: string, bytes: number): Promise<void> => {
    const batch = engine.newBatch()
    batch.put(Buffer.from(key), Buffer.alloc(bytes, key))
    await batch.write()
  }
  try {
    await write('large', 1024 * 1024)
    let hasRead = false
    // The same row so often that the look-up takes longer than both writes.
    const read = engine.getMany(Array.from({ length: 400 }, () => Buffer.from('large'))).then(() => {
      hasRead = true
    })
    await write('first', 1)
    await write('second', 1)
    expect(hasRead).toBe(true)
    await read
  } finally {
    await engine.close()
    rmSync(root, { recursive: true, force: true })
  }
})
