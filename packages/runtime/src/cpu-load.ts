/** Reports the CPU load of this process and its machine. */
export interface CpuLoad {
  /** The total time that this process's event loop has been busy since an arbitrary point, in ms. */
  busyMs(): number
  /** The number of idle CPUs on this machine in the last minute or the last second, whichever is less. Negative if processes wait. */
  freeCpus(): number
}
