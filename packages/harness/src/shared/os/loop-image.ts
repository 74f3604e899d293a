// Keeps a node's data on its own loop-mounted ext4 file system. To simulate a power loss, the image file is copied without unmounting it,
// and the copy is mounted. Unsynced data is then lost, and ext4 performs a real journal recovery.
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempDisposableSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { outputOf } from './restartable-process.ts'

const IMAGE_MEBIBYTES = 192
/** Enough for ext4 with a journal. */
const PROBE_MEBIBYTES = 8

/** The ext4 commit interval. It is long enough that no data becomes durable within a round unless the node syncs it. */
const COMMIT_SECONDS = 300

const mounted = new Set<LoopImage>()
process.on('exit', () => {
  for (const image of mounted) image.dispose()
})
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130))

/** The cached result of `loopMountBlocker`. */
let blocker: string | null | undefined

/** Returns the reason why loop mounts do not work on this system, or null if they do. */
export function loopMountBlocker(): string | null {
  if (blocker === undefined) blocker = findBlocker()
  return blocker
}

function findBlocker(): string | null {
  if (process.platform !== 'linux') return 'loop mounts need Linux'
  if (process.getuid?.() !== 0) return 'loop mounts need root'
  for (const tool of ['mkfs.ext4', 'mount', 'losetup'])
    if (spawnSync('sh', ['-c', `command -v ${tool}`]).status !== 0) return `${tool} is not installed`
  // In a container, even root may lack mount permission or loop devices, and the only way to find out is to try.
  using directory = mkdtempDisposableSync(path.join(tmpdir(), 'quorate-loop-'))
  try {
    new LoopImage(path.join(directory.path, 'try'), PROBE_MEBIBYTES).dispose()
    return null
  } catch (error) {
    // The system's error message, such as `Operation not permitted`, follows the last colon.
    return `loop mounts do not work: ${String(error).trim().split(': ').at(-1) ?? ''}`
  }
}

export class LoopImage {
  /** The directory at which the file system is mounted. */
  readonly directory: string
  readonly #base: string
  #generation = 0
  #mounted = false

  /** Creates and mounts the file system. `base` is the path prefix for the image file and the mount point. */
  constructor(base: string, mebibytes: number = IMAGE_MEBIBYTES) {
    this.#base = base
    this.directory = `${base}.mnt`
    mkdirSync(path.dirname(base), { recursive: true })
    mkdirSync(this.directory, { recursive: true })
    run('truncate', '-s', `${mebibytes}M`, this.#file)
    // `-m 0` reserves no space for root, because the nodes may run as root.
    run('mkfs.ext4', '-q', '-F', '-m', '0', this.#file)
    this.#mount()
  }

  /** Discards all data that the node has not synced. The node must be killed first. The copy is asynchronous, so clients keep running. */
  async losePower(): Promise<void> {
    const before = this.#file
    this.#generation += 1
    await outputOf('cp', ['--sparse=always', before, this.#file])
    await outputOf('umount', [this.directory])
    this.#mounted = false
    mounted.delete(this)
    rmSync(before)
    this.#mount()
  }

  /** Unmounts and removes everything. Idempotent; never throws, so that it can run while the process ends. */
  dispose(): void {
    mounted.delete(this)
    if (this.#mounted && spawnSync('umount', [this.directory]).status !== 0)
      spawnSync('umount', ['--lazy', this.directory])
    this.#mounted = false
    rmSync(this.#file, { force: true })
    rmSync(this.directory, { force: true, recursive: true })
  }

  get #file(): string {
    return `${this.#base}.${this.#generation}.img`
  }

  #mount(): void {
    run('mount', '-o', `loop,commit=${COMMIT_SECONDS}`, this.#file, this.directory)
    this.#mounted = true
    mounted.add(this)
  }
}

function run(command: string, ...rest: string[]): void {
  execFileSync(command, rest, { stdio: 'pipe' })
}
