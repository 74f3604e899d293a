import { mkdtempSync, readdirSync, readlinkSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { HeldFiles } from '../../../src/state/leveldb/held-files.ts'

let directory = ''
beforeEach(() => {
  directory = realpathSync(mkdtempSync(join(tmpdir(), 'quorate-held-')))
})
afterEach(() => {
  rmSync(directory, { recursive: true, force: true })
})

const write = (name: string, bytes: number): void => writeFileSync(join(directory, name), Buffer.alloc(bytes))

/** Returns the names of the directory's files that this process has open. */
function openFiles(): string[] {
  const files = readdirSync('/proc/self/fd').flatMap((descriptor) => {
    try {
      return [readlinkSync(`/proc/self/fd/${descriptor}`)]
    } catch {
      // The descriptor of the listing itself is closed by now.
      return []
    }
  })
  return files
    .filter((file) => file.startsWith(`${directory}/`))
    .map((file) => basename(file))
    .toSorted()
}

it.runIf(process.platform === 'linux')(
  'large tables and logs are held open from when they grow large until they are deleted',
  async () => {
    const held = new HeldFiles(directory, 100)
    write('000003.ldb', 99)
    write('000004.ldb', 100)
    write('000005.log', 1)
    write('000006.ldb', 1)
    write('LOCK', 100)
    await held.update()
    expect(openFiles()).toEqual(['000004.ldb'])
    write('000005.log', 100)
    write('000006.ldb', 100)
    rmSync(join(directory, '000004.ldb'))
    await vi.waitFor(() => expect(openFiles()).toEqual(['000005.log', '000006.ldb']), { timeout: 20_000 })
    await held.close()
    await held.update()
    expect(openFiles()).toEqual([])
  },
)
