/** Reports how much memory this process uses and how much is available to it. */
export interface ProcessMemory {
  /** The container's memory limit, set by the process's cgroup or a parent cgroup. Null if there is no limit below the machine's memory. */
  readonly containerBytes: number | null
  readonly machineBytes: number
  /**
   * False if glibc keeps a separate arena for each allocating thread (see MALLOC_ARENA_MAX in mallopt(3)). Each arena then retains memory
   * that LevelDB has freed, which multiplies the overhead.
   */
  readonly isShared: boolean
  /** Resident memory, excluding file-backed pages, which the operating system can reclaim when needed. */
  usedBytes(): number
  /** The machine's memory that programs can still take without swapping. If this is missing, a node's cache does not grow by itself. */
  availableBytes?(): number
  /** Schedules a garbage collection. Unless it `isNeeded`, that happens only if it is expected to take at most 20 ms. */
  collect(isNeeded?: boolean): void
  /** Collects this thread's garbage before it returns, so that `usedBytes` no longer counts it. Calls in quick succession collect once. */
  collectNow?(): void
}

/** This much of a container (32 MiB) stays free for what the process allocates meanwhile. */
const RESERVE_BYTES = 33_554_432

/**
 * Returns false if the process would come close to its container's limit by allocating `bytes`, even after a garbage collection. Calls in
 * quick succession share one collection, so the next script or large program can still fail for new garbage.
 */
export function hasRoomInContainer(
  memory: Pick<ProcessMemory, 'containerBytes' | 'usedBytes' | 'collectNow'>,
  bytes: number,
  reserveBytes: number = RESERVE_BYTES,
): boolean {
  const { containerBytes } = memory
  if (containerBytes === null) return true
  const fits = (): boolean => memory.usedBytes() + bytes + reserveBytes <= containerBytes
  if (fits()) return true
  memory.collectNow?.()
  return fits()
}
