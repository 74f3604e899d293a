// Names the workloads whose histories a run has not checked for linearizability.

/** Returns a line that names the workloads for which `ok` does not mean linearizable, or null if there is none. */
export function describeUnchecked({
  verdict,
  workloads,
  linearizable = [],
}: {
  readonly verdict: string
  readonly workloads: readonly string[]
  readonly linearizable?: readonly string[]
}): string | null {
  const unchecked = workloads.filter((name) => !linearizable.includes(name))
  if (verdict !== 'ok' || unchecked.length === 0) return null
  return `passed by the workload's own judge, but not shown to be linearizable: ${unchecked.join(', ')}`
}
