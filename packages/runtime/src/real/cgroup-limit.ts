// Finds the memory limit that the parents of this process's cgroup impose. Node reports only the limit of the process's own cgroup, but a
// systemd slice or a Fargate task sets its limit further up (see cgroups(7) and proc_pid_mountinfo(5)).
import { readFileSync } from 'node:fs'
import { posix } from 'node:path'

interface Mount {
  readonly isV2: boolean
  /** The cgroup that is visible at the mount point. In a container this is often the container's own. */
  readonly root: string
  readonly point: string
}

/**
 * Returns a function that reads the lowest memory limit of this process's cgroup and its parents, in bytes, or Infinity if there is none.
 * `fileRoot` is `/`, except in tests.
 *
 * The mounts are searched only once, because a busy machine has thousands. The limit is reread on each call, because a running container
 * can be resized.
 */
export function findCgroupLimit(fileRoot: string = '/'): () => number {
  const read = (...path: string[]): string => readOrEmpty(posix.join(fileRoot, ...path))
  const memberships = read('proc/self/cgroup')
  const hierarchies = memoryMounts(read('proc/self/mountinfo')).map((mount) => ({
    isV2: mount.isV2,
    directories: directoriesOf(mount, cgroupPath(memberships, mount.isV2)),
  }))
  return () => {
    const limits = hierarchies.flatMap(({ isV2, directories }) => {
      // `memory.high` throttles a process almost to a standstill, so treat it as a limit, as Node does.
      if (isV2)
        return directories.flatMap((directory) => [
          read(directory, 'memory.max'),
          read(directory, 'memory.high'),
        ])
      // In cgroup v1, the kernel reports the lowest limit of all parents, including parents that a container cannot see.
      const [own] = directories
      return own === undefined
        ? []
        : (/^hierarchical_memory_limit (\d+)$/m.exec(read(own, 'memory.stat'))?.[1] ?? [])
    })
    // The filter drops missing files, which read as empty, and `max`, which means no limit in cgroup v2.
    return Math.min(...limits.map(Number).filter((bytes) => bytes > 0))
  }
}

/** Parses lines such as `36 25 0:30 / /sys/fs/cgroup/memory rw shared:15 - cgroup cgroup rw,memory`. */
function memoryMounts(mountinfo: string): Mount[] {
  return mountinfo.split('\n').flatMap((line) => {
    const [mountFields = '', fileSystem = ''] = line.split(' - ')
    const [root = '', point = ''] = mountFields.split(' ').slice(3).map(unescaped)
    const [type, , options = ''] = fileSystem.split(' ')
    const hasMemory = type === 'cgroup2' || (type === 'cgroup' && options.split(',').includes('memory'))
    return hasMemory ? { isV2: type === 'cgroup2', root, point } : []
  })
}

/** Finds the path in lines such as `0::/system.slice/quorate.service` (v2) or `9:memory:/ecs/task` (v1). */
function cgroupPath(memberships: string, isV2: boolean): string | undefined {
  for (const line of memberships.split('\n')) {
    const [id, controllers = '', ...path] = line.split(':')
    if (isV2 ? id === '0' : controllers.split(',').includes('memory')) return path.join(':')
  }
  return undefined
}

/**
 * Returns the directories of the cgroup and of its parents, up to the mount point. The list is empty if the cgroup is not below the mount.
 */
function directoriesOf({ root, point }: Mount, path: string | undefined): string[] {
  if (path === undefined) return []
  const [above, steps] = [segmentsOf(root), segmentsOf(path)]
  if (steps.includes('..') || above.some((step, at) => step !== steps[at])) return []
  const below = steps.slice(above.length)
  return [...below.map((_, up) => posix.join(point, ...below.slice(0, below.length - up))), point]
}

const segmentsOf = (path: string): string[] => path.split('/').filter((step) => step !== '')

/** The kernel writes spaces and backslashes in mounts as octal escapes. */
const unescaped = (field: string): string =>
  field.replaceAll(/\\([0-7]{3})/g, (_, octal: string) => String.fromCodePoint(Number.parseInt(octal, 8)))

export function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}
