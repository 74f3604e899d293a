// Simulated disks for the state stores of simulated nodes. They survive crashes and can reproduce LevelDB's faults.
import path from 'node:path'
import { type AsyncDisk, createMemoryDisk, type Random, type Timers } from '@quorate/runtime'
import { StorageRefusedError } from '../../failure.ts'
import { openCheckedStateStore } from '../checked/checked-state-store.ts'
import { MemoryDirectory } from './directory.ts'
import { MemoryEngine } from './engine.ts'
import type { ValueFileOptions } from '../checked/open-values.ts'
import type { RawRow } from '../rows/engine.ts'
import type { DirectoryLock, OpenStateStore, StateStore } from '../state-store.ts'
import { VALUES_DIRECTORY } from '../value-files/directory.ts'
import type { ValueFileSizes } from '../value-files/value-files.ts'

export interface MemoryStateWorldOptions {
  readonly timers: Timers
  readonly random: Random
  /** The range from which each operation's latency is drawn uniformly. Default: 0.05 to 1 ms. */
  readonly latency?: MemoryLatency
  /** `disk` returns the disk of the process that opens a store. The caller crashes it with the store. By default there are no value files. */
  readonly valueFiles?: ValueFileSizes & { readonly disk: () => AsyncDisk }
}

export interface MemoryLatency {
  readonly minMs: number
  readonly maxMs: number
}

/** A simulated environment with any number of store directories. Its behaviour depends only on `timers` and `random`. */
export interface MemoryStateWorld {
  /**
   * Opens a store, with the same checks and errors as `openLevelStateStore`. Rejects with `IN_USE` if a running process has the store open.
   */
  readonly open: OpenStateStore
  /**
   * Crashes the process that has `directory` open (default: every process), optionally with a power loss. The process's pending promises
   * never settle. Acknowledged batches survive, and an in-flight batch is kept or lost atomically.
   */
  crash(options: { readonly powerLoss: boolean; readonly directory?: string }): void
  /** Injects a lost batch: the next batch is written and readable as usual, but is missing after the next restart. */
  skipNextBatch(directory: string): void
  /** Makes the `nth` write from now (1 is the next) fail with EIO. The write may or may not be present after a restart. */
  failWrite(directory: string, nth: number): void
  /** Flips one random bit in a random row whose key passes `match`. False if there is none. */
  flipBit(directory: string, match?: (key: Uint8Array) => boolean): boolean
  setLatency(latency: MemoryLatency): void
  /** Erases the directory, as if the disk had been replaced. */
  erase(directory: string): void
  /** Returns the raw keys and values, including checksums, in key order. */
  rows(directory: string): readonly RawRow[]
  /** Overwrites a raw row, bypassing all checks. Null deletes the row. */
  tamper(directory: string, key: Uint8Array, sealed: Uint8Array | null): void
}

const DEFAULT_LATENCY: MemoryLatency = { minMs: 0.05, maxMs: 1 }
/** Few enough that tests close and reopen value files. */
const OPEN_FILES_MAX = 4

export function createMemoryStateWorld(options: MemoryStateWorldOptions): MemoryStateWorld {
  const { timers, random } = options
  let latency = options.latency ?? DEFAULT_LATENCY
  const directories = new Map<string, MemoryDirectory>()
  const at = (name: string): MemoryDirectory => {
    const directory = directories.get(name) ?? new MemoryDirectory()
    directories.set(name, directory)
    return directory
  }
  const lockDirectory = async (dataDirectory: string): Promise<DirectoryLock> => {
    const directory = at(path.join(dataDirectory, 'state'))
    if (directory.holder !== null)
      throw new StorageRefusedError('IN_USE', `${dataDirectory} is locked by another process`)
    const lock: DirectoryLock = {
      // Ignore a release by a crashed process, which no longer holds the lock.
      release: async () => {
        if (directory.holder === lock) directory.holder = null
      },
    }
    directory.holder = lock
    return lock
  }
  const open = async (name: string, dirId: string): Promise<StateStore> => {
    const directory = at(name)
    if (directory.locked)
      throw new StorageRefusedError('IN_USE', `the state store in ${name} is already open`)
    directory.locked = true
    directory.restart()
    const engine = new MemoryEngine(directory, { timers, random, latency: () => latency })
    try {
      return await openCheckedStateStore(engine, dirId, valueFileOptions(options, name))
    } catch (error) {
      await engine.close()
      throw error
    }
  }
  return {
    open: Object.assign(open, { lockDirectory }),
    crash: ({ powerLoss, directory }) => {
      const hit = directory === undefined ? [...directories.values()] : [at(directory)]
      for (const each of hit) each.crash(powerLoss, () => random.next() < 0.5)
    },
    skipNextBatch: (name) => {
      at(name).skipNextBatch = true
    },
    failWrite: (name, nth) => {
      at(name).failWriteIn = nth
    },
    flipBit: (name, match = () => true) => {
      const candidates = at(name)
        .all()
        .filter(([key]) => match(key))
      const chosen = candidates[Math.floor(random.next() * candidates.length)]
      if (chosen === undefined) return false
      return at(name).flipBit(chosen[0], Math.floor(random.next() * chosen[1].length * 8))
    },
    setLatency: (next) => {
      latency = next
    },
    erase: (name) => {
      at(name).crash(true, () => false)
      directories.delete(name)
    },
    rows: (name) => at(name).all(),
    tamper: (name, key, sealed) => {
      if (sealed === null) at(name).rows.delete(key)
      else at(name).rows.set(key, new Uint8Array(sealed))
    },
  }
}

function valueFileOptions(
  { valueFiles, timers }: MemoryStateWorldOptions,
  directory: string,
): ValueFileOptions {
  return {
    disk: valueFiles?.disk() ?? createMemoryDisk().disk,
    timers,
    directory: path.join(directory, VALUES_DIRECTORY),
    valueBytesMin: valueFiles?.valueBytesMin ?? Infinity,
    fileBytes: valueFiles?.fileBytes ?? 0,
    openFilesMax: OPEN_FILES_MAX,
  }
}
