// Keeps LevelDB's large files open, so that their space is freed in the thread pool (docs/internals/storage.md, "Pauses").
//
// LevelDB 1.20 deletes files while it holds its mutex, and ClassicLevel takes that mutex on the event loop for every look-up and view.
// Freeing 1 GiB takes half a second on ext4. Deleting a file that is still open only removes its name.
//
// The many small tables that a long view has kept are still freed under the mutex.
import { type FileHandle, open, readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { clearTimeout, setTimeout } from 'node:timers'

/** Shorter than the life of a large file, which must be written and then read completely before LevelDB deletes it. */
const POLL_MS = 500
const FILE_NAME = /^(?<number>\d+)\.(?<type>ldb|log)$/

export class HeldFiles {
  readonly #directory: string
  readonly #bytesMin: number
  readonly #held = new Map<string, FileHandle>()
  /** Every table with a lower number has been measured. The newest table is measured again, because it may still be growing. */
  #newestTable = 0
  #updating: Promise<void> = Promise.resolve()
  #timer: NodeJS.Timeout | undefined
  #isClosed = false

  /** Files below `bytesMin` are left alone, because there may be thousands. */
  constructor(directory: string, bytesMin: number) {
    this.#directory = directory
    this.#bytesMin = bytesMin
  }

  /** Opens new large files and closes deleted files. Repeats on a timer for as long as any file is open. Never rejects. */
  update(): Promise<void> {
    this.#updating = this.#updating.then(() => this.#updateAndRepeat())
    return this.#updating
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#updating
    clearTimeout(this.#timer)
    await this.#closeAllBut(new Set())
  }

  async #updateAndRepeat(): Promise<void> {
    clearTimeout(this.#timer)
    if (this.#isClosed) return
    // A file may vanish at any moment. After any error, the worst result is that LevelDB frees a file's space itself.
    await this.#update().catch(() => {})
    if (this.#held.size > 0) this.#timer = setTimeout(() => void this.update(), POLL_MS).unref()
  }

  async #update(): Promise<void> {
    const names = await readdir(this.#directory)
    let newestTable = this.#newestTable
    for (const name of names) {
      const { number, type } = FILE_NAME.exec(name)?.groups ?? {}
      if (type === undefined || this.#held.has(name)) continue
      if (type === 'ldb') newestTable = Math.max(newestTable, Number(number))
      if (type === 'log' || Number(number) >= this.#newestTable) await this.#holdIfLarge(name).catch(() => {})
    }
    this.#newestTable = newestTable
    await this.#closeAllBut(new Set(names))
  }

  async #holdIfLarge(name: string): Promise<void> {
    const file = join(this.#directory, name)
    if ((await stat(file)).size >= this.#bytesMin) this.#held.set(name, await open(file, 'r'))
  }

  async #closeAllBut(names: ReadonlySet<string>): Promise<void> {
    for (const [name, file] of this.#held) {
      if (names.has(name)) continue
      this.#held.delete(name)
      await file.close()
    }
  }
}
