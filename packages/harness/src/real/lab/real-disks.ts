// Injects disk faults on real machines, and collects evidence that they took effect.
import { execFile } from 'node:child_process'
import * as fs from 'node:fs'
import path from 'node:path'
import { promisify } from 'node:util'
import type { BitRot, Disks } from '../../shared/lab/lab.ts'
import { type Machine, machineNamed } from '../../shared/lab/machine.ts'
import type { FaultHandle } from '../../shared/lab/network.ts'
import { SyncTracer } from './sync-tracer.ts'
import { waitFor } from '../../shared/lab/wait-for.ts'

const run = promisify(execFile)

const CANARY_BYTES = 65_536
/** A node must exit within this time after a failed sync, because the contents of its disk are then unknown. */
const HALT_MS_MAX = 5_000
/** How long to wait for a node to exit after a write has failed on a full disk. */
const EXIT_MS_MAX = 2_000
const NO_SPACE = 'No space left on device'
/**
 * The disk is filled in pieces of this size. A store never writes so little, so if no further piece fits, no write of the store fits
 * either.
 */
const PIECE_BYTES = 4_096
const FLIPS = 8
/** One corrupted bit is always at the start of the file, because the rest of a log file may be stale data that is never read. */
const FIRST_BYTES = 256
/** Matches logs, tables, value files and snapshots. Stores read little else at startup. */
const DATA = /\/(?:log|state|values|wal|snap)\/[^/]+\.(?:seg|log|ldb|val|wal|snap|db)$/
/** Matches the messages that stores log when they detect corruption. */
const DAMAGE = /condemned|damage|corrupt|checksum|crc mismatch/i

export class RealDisks implements Disks {
  readonly damaged = null
  readonly #machines: readonly Machine[]

  constructor(machines: readonly Machine[]) {
    this.#machines = machines
  }

  async slow(node: string, msMax: number): Promise<FaultHandle> {
    const machine = machineNamed(this.#machines, node)
    const tracer = await traceSyncs(machine, `delay_enter=${msMax * 1_000}`)
    return {
      evidence: () =>
        tracer.injectedCount > 0 && machine.running ? `${tracer.injectedCount} syncs were slow` : null,
      end: () => tracer.detach(),
    }
  }

  async fail(node: string): Promise<FaultHandle> {
    const machine = machineNamed(this.#machines, node)
    const tracer = await traceSyncs(machine, 'error=EIO')
    return {
      evidence: async () => {
        if (tracer.injectedCount === 0) return null
        if (await exitsWithin(machine, HALT_MS_MAX))
          return `${tracer.injectedCount} syncs failed and the node exited`
        throw new Error(`${node} kept running after ${tracer.injectedCount} failed syncs`)
      },
      end: async () => {
        await tracer.detach()
        // Wait for the node to exit, because its first sync may have failed only just now.
        if (await exitsWithin(machine, tracer.injectedCount > 0 ? HALT_MS_MAX : 0)) machine.start()
      },
    }
  }

  async fill(node: string, freeBytes: number): Promise<FaultHandle> {
    const machine = machineNamed(this.#machines, node)
    const file = path.join(machine.disk.directory, 'filling')
    const taken = `${formatCount(await takeAllSpace(file))} bytes were allocated before a write failed`
    fs.truncateSync(file, Math.max(0, fs.statSync(file).size - freeBytes))
    return {
      evidence: () => `${taken}, and ${node} ${machine.running ? 'kept running' : 'exited'}`,
      end: async () => {
        fs.rmSync(file, { force: true })
        if (await exitsWithin(machine, EXIT_MS_MAX)) machine.start()
        else void restartIfOutOfSpace(machine)
      },
    }
  }

  /**
   * Always true, because a round has at most one fault that destroys data, and the next round waits until all replicas have recovered
   * (`NemesisRounds`).
   */
  bearsLossOf(): boolean {
    return true
  }

  wipe(node: string): string | null {
    const { directory } = machineNamed(this.#machines, node).disk
    const bytes = filesOf(directory).reduce((sum, file) => sum + fs.statSync(file).size, 0)
    for (const name of fs.readdirSync(directory))
      fs.rmSync(path.join(directory, name), { recursive: true, force: true })
    return bytes === 0 ? null : `${formatCount(bytes)} bytes were deleted`
  }

  flipBits(node: string, { random }: BitRot): FaultHandle {
    const machine = machineNamed(this.#machines, node)
    // Flip bits only in the first half of a file, because damage at the end of a log would be mistaken for a torn write.
    for (const { file, bytes, offsets } of olderFiles(machine.disk.directory)) {
      for (let flip = 0; flip < FLIPS; flip++) {
        const end = flip === 0 ? Math.min(FIRST_BYTES, offsets.length) : offsets.length / 2
        const at = offsets[random.below(end)] ?? 0
        bytes[at] = (bytes[at] ?? 0) ^ (1 << random.below(8))
      }
      fs.writeFileSync(file, bytes)
    }
    const logged = fs.statSync(machine.logFile).size
    return {
      evidence: () => {
        const output = fs.readFileSync(machine.logFile).subarray(logged).toString()
        const line = output.split('\n').find((one) => DAMAGE.test(one))
        return line === undefined ? null : `the node logged: ${line}`
      },
      end: async () => {
        // Wipe the whole damaged data directory, as an operator would.
        await machine.kill()
        this.wipe(node)
        machine.start()
      },
    }
  }
}

/**
 * Restarts the node if its current process exits for lack of space, as a service manager would. That can happen long after space was freed,
 * because LevelDB keeps the error of a failed compaction and reports it on the next write.
 */
export async function restartIfOutOfSpace(machine: Machine): Promise<void> {
  const exitCode = await machine.ended()
  if (exitCode !== null && machine.logTail(1).includes(NO_SPACE)) machine.start()
}

/** Discards the unsynced data of a killed node. The returned evidence function checks that a canary file written just before was lost. */
export async function losePower({ name, disk }: Machine): Promise<FaultHandle['evidence']> {
  const canary = path.join(disk.directory, 'canary')
  fs.writeFileSync(canary, Buffer.alloc(CANARY_BYTES, 1))
  await disk.losePower?.()
  return () => (fs.existsSync(canary) ? null : `${name} lost ${formatCount(CANARY_BYTES)} unsynced bytes`)
}

const formatCount = (bytes: number): string => bytes.toLocaleString('en')

async function exitsWithin(machine: Machine, withinMs: number): Promise<boolean> {
  return (await waitFor(() => (machine.running ? null : true), withinMs)) !== null
}

function traceSyncs(machine: Machine, change: string): Promise<SyncTracer> {
  if (machine.pid === null) throw machine.unexpectedExitError()
  return SyncTracer.attach(machine.pid, change, `${machine.logFile}.syncs`)
}

/** Grows the file until its disk is full, and returns the number of bytes allocated. */
async function takeAllSpace(file: string): Promise<number> {
  const { bavail, bsize } = fs.statfsSync(path.dirname(file))
  // fallocate fails if the node has used some space in the meantime. The error is harmless, because fallocate takes all remaining space
  // before failing.
  await run('fallocate', ['--length', String(bavail * bsize), file]).catch(() => {})
  for (let bytes = bavail * bsize; ; bytes += PIECE_BYTES)
    try {
      fs.writeFileSync(file, Buffer.alloc(PIECE_BYTES, 1), { flag: 'a', flush: true })
    } catch (error) {
      if (error instanceof Error && 'code' in error && error.code === 'ENOSPC') return bytes
      throw error
    }
}

/**
 * Returns all data files except the newest in each directory, with the offsets of their written bytes. Damaging only one file would not be
 * enough, because the store may no longer need that file.
 */
function olderFiles(directory: string): { file: string; bytes: Buffer; offsets: number[] }[] {
  const written = filesOf(directory)
    .filter((file) => DATA.test(file))
    .toSorted()
    .map((file) => ({ file, bytes: fs.readFileSync(file) }))
    // Skip zero bytes, which are preallocated space that holds no data yet.
    .map(({ file, bytes }) => ({ file, bytes, offsets: [...bytes.keys()].filter((at) => bytes[at] !== 0) }))
    .filter(({ offsets }) => offsets.length > 0)
  if (written.length === 0) throw new Error(`no data files in ${directory}`)
  const older = written.filter(
    ({ file }, at) => path.dirname(file) === path.dirname(written[at + 1]?.file ?? ''),
  )
  return older.length > 0 ? older : written
}

function filesOf(directory: string): string[] {
  return fs
    .readdirSync(directory, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile())
    .map((entry) => path.join(entry.parentPath, entry.name))
}
