// The computer that the figures are from: where it has a real disk, and what Linux tells of its CPUs, processes and disks.
import { cpuMsOf } from '@quorate/harness'
import { existsSync, readdirSync, readFileSync, statfsSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'

/** File systems in memory, as linux/magic.h numbers them: TMPFS_MAGIC, RAMFS_MAGIC. */
const MEMORY_FILE_SYSTEMS = new Set([0x0102_1994, 0x8584_58f6])
const SAMPLE_MS = 300
/** The place of the sectors written in /sys/dev/block/MAJOR:MINOR/stat. They have 512 bytes, whatever the disk has. */
const SECTORS_WRITTEN = 6
const SECTOR_BYTES = 512

/**
 * Returns `wanted`, or without it the first of the usual directories that is not in memory.
 * @throws if `wanted` is in memory: a sync there costs nothing.
 */
export function diskBackedDirectory(wanted: string | undefined): string {
  const candidates = wanted === undefined ? [tmpdir(), '/var/tmp', process.cwd()] : [wanted]
  const candidate = candidates.find(isOnDisk)
  if (candidate === undefined)
    throw new Error(
      `${candidates.join(', ')}: not on a disk-backed file system; choose another location with --directory`,
    )
  return candidate
}

/** Returns which share of all CPUs is in use during a third of a second, 0 to 1. Null where there is no /proc. */
export async function backgroundCpuLoad(): Promise<number | null> {
  const before = readTimes()
  await sleep(SAMPLE_MS)
  const after = readTimes()
  if (before === null || after === null) return null
  return (after.busy - before.busy) / Math.max(1, after.all - before.all)
}

/** Returns the CPU time of a process since its start, in ms. NaN if it does not run, and where there is no /proc. */
export function cpuMsOrNaN(pid: number | null): number {
  return pid !== null && existsSync(`/proc/${pid}`) ? cpuMsOf([pid]) : Number.NaN
}

/**
 * Returns how many bytes the disk below a directory has written since its start, by whomever. Null where Linux does not tell.
 * The kernel's counter for a process would count whole folios of its page cache, up to twenty times as much.
 */
export function writtenToDisk(directory: string): number | null {
  const { dev } = statSync(directory, { bigint: true })
  const major = (dev >> 8n) & 0xfffn
  const minor = (dev & 0xffn) | ((dev >> 12n) & 0xfff00n)
  const stat = readKernelFile(`/sys/dev/block/${major}:${minor}/stat`)
  return stat === null ? null : Number(stat.trim().split(/\s+/)[SECTORS_WRITTEN]) * SECTOR_BYTES
}

/** Returns what the files below a directory take on their disk, as `du` does. A file that is deleted meanwhile counts nothing. */
export function allocatedBytes(directory: string): number {
  return readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .map((name) => statSync(path.join(directory, name), { throwIfNoEntry: false })?.blocks ?? 0)
    .reduce((sum, blocks) => sum + blocks * SECTOR_BYTES, 0)
}

function isOnDisk(candidate: string): boolean {
  try {
    return !MEMORY_FILE_SYSTEMS.has(statfsSync(candidate).type)
  } catch {
    return false
  }
}

/** Reads the first line of /proc/stat, as proc(5) says it: user, nice, system, idle, iowait, irq, softirq, steal. */
function readTimes(): { busy: number; all: number } | null {
  const times = readKernelFile('/proc/stat')?.split(/\s+/).slice(1, 9).map(Number)
  if (times === undefined) return null
  const all = times.reduce((total, time) => total + time, 0)
  const [, , , idle = 0, waiting = 0] = times
  return { busy: all - idle - waiting, all }
}

function readKernelFile(file: string): string | null {
  try {
    return readFileSync(file, 'utf8')
  } catch {
    return null
  }
}
