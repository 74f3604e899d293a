/** Tells how much memory this process takes, and how much there is for it. */
export interface ProcessMemory {
  /** The limit of the container, which is a cgroup or one of its parents; null without one that is lower than the memory of the machine. */
  readonly containerBytes: number | null
  readonly machineBytes: number
  /**
   * False where glibc keeps memory for each thread that has asked for some (see MALLOC_ARENA_MAX in mallopt(3)). What LevelDB frees then stays with
   * the process many times.
   */
  readonly isShared: boolean
  /** Resident memory without pages of files, which the system takes back when it needs them. */
  usedBytes(): number
  /** Has garbage collected soon, if that takes 20 ms at most. */
  collect(): void
}
