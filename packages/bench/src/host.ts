// Inspects the benchmark host: finds a disk-backed directory, and reads Linux's CPU, process and disk statistics.
import { cpuMsOf, waitFor } from '@quorate/harness'
import { existsSync, readdirSync, readFileSync, statfsSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'

/** The magic numbers of in-memory file systems, from linux/magic.h: TMPFS_MAGIC and RAMFS_MAGIC. */
const MEMORY_FILE_SYSTEMS = new Set([0x0102_1994, 0x8584_58f6])
const SAMPLE_MS = 300
/** Processes are idle if together they use at most a tenth of a core for a second. */
const IDLE = { spanMs: 1_000, cpuMs: 100 }
/**
 * The index of the "sectors written" field in /sys/dev/block/MAJOR:MINOR/stat. Its unit is 512 bytes, regardless of the disk's sector size.
 */
const SECTORS_WRITTEN = 6
const SECTOR_BYTES = 512

/**
 * Returns `wanted` if given, or else the first default directory that is backed by a disk.
 * @throws if `wanted` is on an in-memory file system, where a sync costs nothing.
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

/** Samples the utilization of all CPUs for `sampleMs`, as a fraction from 0 to 1. Returns null without /proc. */
export async function backgroundCpuLoad(sampleMs: number = SAMPLE_MS): Promise<number | null> {
  const before = readTimes()
  await sleep(sampleMs)
  const after = readTimes()
  if (before === null || after === null) return null
  return (after.busy - before.busy) / Math.max(1, after.all - before.all)
}

/** Returns the total CPU time of a process in ms, or NaN if the process is not running or there is no /proc. */
export function cpuMsOrNaN(pid: number | null): number {
  return pid !== null && existsSync(`/proc/${pid}`) ? cpuMsOf([pid]) : Number.NaN
}

/** Returns the CPU time of a process's main thread. Needs Linux. */
export function mainThreadCpuMs(pid: number): number {
  return Number.parseInt(readFileSync(`/proc/${pid}/schedstat`, 'utf8'), 10) / 1e6
}

/** Waits until the processes are idle. Resolves with false if they are still busy after the timeout. */
export async function becomeIdle(pids: readonly number[], timeoutMs: number): Promise<boolean> {
  const isIdle = await waitFor(async () => {
    const beforeMs = cpuMsOf(pids)
    await sleep(IDLE.spanMs)
    return cpuMsOf(pids) - beforeMs <= IDLE.cpuMs ? true : null
  }, timeoutMs)
  return isIdle !== null
}

/**
 * Returns the total bytes that all processes have written to the disk that holds `directory`, or null if Linux does not report it. The
 * kernel's per-process counter is unsuitable because it adds up whole page cache folios, which overstates writes by up to twenty times.
 */
export function writtenToDisk(directory: string): number | null {
  const { dev } = statSync(directory, { bigint: true })
  const major = (dev >> 8n) & 0xfffn
  const minor = (dev & 0xffn) | ((dev >> 12n) & 0xfff00n)
  const stat = readKernelFile(`/sys/dev/block/${major}:${minor}/stat`)
  return stat === null ? null : Number(stat.trim().split(/\s+/)[SECTORS_WRITTEN]) * SECTOR_BYTES
}

/** Returns the disk usage of the files under a directory, like `du`. Files deleted during the scan are ignored. */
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

/** Parses the first line of /proc/stat. According to proc(5), its fields are user, nice, system, idle, iowait, irq, softirq and steal. */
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
