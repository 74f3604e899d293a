// A node's data on its own ext4 file system in a loop mount. For a power loss the image is copied as the kernel has written it,
// without unmounting, and the copy is mounted. Data that was never synced is then gone, and ext4 recovers its journal for real.
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { outputOf } from './restartable-process.ts'

const IMAGE_MEBIBYTES = 192
/** Enough for ext4 with a journal. */
const PROBE_MEBIBYTES = 8

/** Seconds between ext4's own commits: so long that nothing becomes durable by itself within a round. */
const COMMIT_SECONDS = 300

const mounted = new Set<LoopImage>()
process.on('exit', () => {
  for (const image of mounted) image.dispose()
})
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130))

/** What `loopMountBlocker` has found out. */
let blocker: string | null | undefined

/** Returns why loop mounts cannot be used here; null if they can. */
export function loopMountBlocker(): string | null {
  if (blocker === undefined) blocker = findBlocker()
  return blocker
}

function findBlocker(): string | null {
  if (process.platform !== 'linux') return 'loop mounts need Linux'
  if (process.getuid?.() !== 0) return 'loop mounts need root'
  for (const tool of ['mkfs.ext4', 'mount', 'losetup'])
    if (spawnSync('sh', ['-c', `command -v ${tool}`]).status !== 0) return `${tool} is not installed`
  // Whether the root of a container may mount, and has loop devices, only a try tells.
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-loop-'))
  try {
    new LoopImage(path.join(directory, 'try'), PROBE_MEBIBYTES).dispose()
    return null
  } catch (error) {
    // Behind the last colon stands what the system says, as `Operation not permitted`.
    return `loop mounts do not work: ${String(error).trim().split(': ').at(-1) ?? ''}`
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

export class LoopImage {
  /** The directory at which the file system is mounted. */
  readonly directory: string
  readonly #base: string
  #generation = 0
  #mounted = false

  /** Makes the file system and mounts it. The paths of its files begin with `base`. */
  constructor(base: string, mebibytes: number = IMAGE_MEBIBYTES) {
    this.#base = base
    this.directory = `${base}.mnt`
    mkdirSync(path.dirname(base), { recursive: true })
    mkdirSync(this.directory, { recursive: true })
    run('truncate', '-s', `${mebibytes}M`, this.#file)
    // No space is held back for root, which nodes may be.
    run('mkfs.ext4', '-q', '-F', '-m', '0', this.#file)
    this.#mount()
  }

  /** Loses everything that the node has not synced. The node must have been killed before. Clients of other nodes go on meanwhile. */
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
