/** Tells how much this process and its machine have to do. */
export interface CpuLoad {
  /** Ms in which the event loop of this process had work, since an arbitrary point. */
  busyMs(): number
  /** CPUs of this machine that nobody needed over the last minute, as a fraction. Below 0 if processes wait for one. */
  freeCpus(): number
}
