// What goes wrong with the disks of real machines, and how the lab sees that it did.
import { execFile } from 'node:child_process'
import * as fs from 'node:fs'
import path from 'node:path'
import { promisify } from 'node:util'
import type { BitRot, Disks } from './lab.ts'
import { type Machine, machineNamed } from './machine.ts'
import type { FaultHandle } from './network.ts'
import { SyncTracer } from './sync-tracer.ts'
import { waitFor } from './wait-for.ts'

const run = promisify(execFile)

const CANARY_BYTES = 65_536
/** Nobody knows what is on the disk after a sync that failed, so the process has to end, within this time. */
const HALT_MS_MAX = 5_000
/** A node whose write has just found no space takes some time to end. */
const EXIT_MS_MAX = 2_000
const NO_SPACE = 'No space left on device'
/** Smaller than anything that a store writes at once. */
const PIECE_BYTES = 4_096
const FLIPS = 8
/** One of the flips is among the first bytes: a log file may hold old bytes behind them that nobody reads any more. */
const FIRST_BYTES = 256
/** Logs, tables and snapshots. Stores read little else at a start. */
const DATA = /\/(?:log|state|wal|snap)\/[^/]+\.(?:seg|log|ldb|wal|snap|db)$/
/** What stores say of flipped bits. */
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
        // The first one may have failed just now.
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

  /** A round has one fault that destroys data at most, and the next round begins once all copies are complete (`NemesisRounds`). */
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
    // Only in the older half of a file: damage at the end of a log looks like a write that was cut off.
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
        // A damaged copy is given up as a whole, as an operator does it.
        await machine.kill()
        this.wipe(node)
        machine.start()
      },
    }
  }
}

/**
 * Starts the node again if its current process ends for lack of space, as a service manager would. That can happen long after the disk has
 * room again: LevelDB keeps the error of a failed compaction, and reports it at the next write.
 */
export async function restartIfOutOfSpace(machine: Machine): Promise<void> {
  const exitCode = await machine.ended()
  if (exitCode !== null && machine.logTail(1).includes(NO_SPACE)) machine.start()
}

/** Loses what a killed node has not synced. Resolves with the proof: a file that was written just before is gone. */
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

/** Lets the file grow until its disk is full. Returns how many bytes that took. */
async function takeAllSpace(file: string): Promise<number> {
  const { bavail, bsize } = fs.statfsSync(path.dirname(file))
  // What the node takes meanwhile makes this fail, after it has taken the rest.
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
 * Returns each file of data but the newest of its folder, with the places of the bytes that were written. One file alone may be one that
 * the store no longer needs.
 */
function olderFiles(directory: string): { file: string; bytes: Buffer; offsets: number[] }[] {
  const written = filesOf(directory)
    .filter((file) => DATA.test(file))
    .toSorted()
    .map((file) => ({ file, bytes: fs.readFileSync(file) }))
    // Zeros were reserved, and hold nothing yet.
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
