// Keeps the scripts of SCRIPT LOAD across restarts, each in a file that is named after its SHA-1. The files are only a cache: if one cannot
// be written or read, the node asks its peers for the script.
import { mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { type Script, shaOf } from '@quorate/redis-commands'

/** 32 MiB. Beyond it, the files of the scripts that were loaded first are deleted. */
const BYTES_MAX = 33_554_432
/** A file takes whole blocks of the disk, so this also limits the number of files. */
const BLOCK_BYTES = 4_096
/** A script is not written while this many operations wait for the disk, because each holds its text in memory. */
const QUEUED_MAX = 256

export const isSha = (text: string): boolean => /^[0-9a-f]{40}$/.test(text)

export interface ScriptFilesOptions {
  /** It is created with the first script. */
  readonly directory: string
  /** Returns false while the node needs the rest of its disk. */
  readonly hasSpace: () => boolean
  readonly bytesMax?: number
}

export class ScriptFiles {
  readonly #options: ScriptFilesOptions
  /** The disk space of each file, the oldest first. Invariant: the values add up to `#bytes`. */
  readonly #sizes = new Map<string, number>()
  #bytes = 0
  /** Operations run one at a time, so that a flush never overtakes a write, and the log's syncs always find a free thread. */
  #last: Promise<unknown> = Promise.resolve()
  #queued = 0
  /** The number of queued operations that replace all of `#sizes`. */
  #resets = 0

  constructor(options: ScriptFilesOptions) {
    this.#options = options
    void this.#reset(() => this.#list())
  }

  has(sha: string): boolean {
    return this.#resets === 0 && this.#sizes.has(sha)
  }

  /** Resolves with the SHA-1s of the files, the oldest first. */
  async shas(): Promise<string[]> {
    return (await this.#enqueue(async () => [...this.#sizes.keys()])) ?? []
  }

  /** Resolves with null unless the file exists and its text has this SHA-1. */
  async read(sha: string): Promise<Buffer | null> {
    if (this.#resets === 0 && !this.#sizes.has(sha)) return null
    return this.#enqueue(async () => {
      if (!this.#sizes.has(sha)) return null
      const source = await readFile(this.#pathOf(sha)).catch(() => null)
      if (source !== null && shaOf(source) === sha) return source
      await this.#remove(sha)
      return null
    })
  }

  async write({ sha, source }: Script): Promise<void> {
    if (this.#queued >= QUEUED_MAX) return
    const { directory, hasSpace, bytesMax = BYTES_MAX } = this.#options
    await this.#enqueue(async () => {
      if (this.#sizes.has(sha) || !hasSpace()) return
      this.#note(sha, source.length)
      try {
        for (const oldest of this.#sizes.keys()) {
          if (this.#bytes <= bytesMax) break
          await this.#remove(oldest)
        }
        await mkdir(directory, { recursive: true, mode: 0o700 })
        await writeFile(this.#pathOf(sha), source, { mode: 0o600, flush: true })
      } catch {
        await this.#remove(sha)
      }
    })
  }

  clear(): Promise<void> {
    return this.#reset(async () => {
      this.#sizes.clear()
      this.#bytes = 0
      await rm(this.#options.directory, { recursive: true, force: true })
    })
  }

  async #list(): Promise<void> {
    const files: { sha: string; size: number; mtimeMs: number }[] = []
    for (const sha of (await readdir(this.#options.directory)).filter(isSha)) {
      const { size, mtimeMs } = await stat(this.#pathOf(sha))
      files.push({ sha, size, mtimeMs })
    }
    for (const { sha, size } of files.toSorted((left, right) => left.mtimeMs - right.mtimeMs))
      this.#note(sha, size)
  }

  #note(sha: string, length: number): void {
    const bytes = Math.max(1, Math.ceil(length / BLOCK_BYTES)) * BLOCK_BYTES
    this.#sizes.set(sha, bytes)
    this.#bytes += bytes
  }

  async #remove(sha: string): Promise<void> {
    this.#bytes -= this.#sizes.get(sha) ?? 0
    this.#sizes.delete(sha)
    await rm(this.#pathOf(sha), { force: true })
  }

  #pathOf(sha: string): string {
    return path.join(this.#options.directory, sha)
  }

  async #reset(operation: () => Promise<void>): Promise<void> {
    this.#resets += 1
    await this.#enqueue(operation)
    this.#resets -= 1
  }

  /** Resolves with null if the operation fails. */
  #enqueue<Result>(operation: () => Promise<Result>): Promise<Result | null> {
    this.#queued += 1
    const done = this.#last
      .then(operation)
      .catch(() => null)
      .finally(() => (this.#queued -= 1))
    this.#last = done
    return done
  }
}
