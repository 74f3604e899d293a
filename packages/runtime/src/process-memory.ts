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
}
