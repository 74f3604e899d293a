// What a run records beside the operations of its clients: the faults, and the leaders of the groups.

/** All times are in ms since the workloads started. */
export interface FaultRecord {
  readonly nemesis: string
  readonly what: string
  readonly machines: readonly string[]
  /** When the injection started. */
  readonly fromMs: number
  /** When the fault was healed. */
  readonly toMs: number
  /** An observed effect that only this fault can have caused, or null if it had no effect. */
  readonly proof: string | null
  /** Why the fault could not be proved or healed. If set, the run fails. */
  readonly problem?: string | null
  /** The time from healing until every key was served, or the probe's timeout. Null if another fault was active. */
  readonly recoveryMs: number | null
}

export interface LeadersSample {
  /** When the leaders were observed. They may have changed slightly earlier. */
  readonly atMs: number
  readonly leading: readonly GroupLeader[]
}

/** A machine's claim to lead a group in a term. */
export interface GroupLeader {
  readonly machine: string
  readonly group: string
  readonly term: number
}

/** The faults and leader changes of a run on real processes; empty in the simulator. Times are in ms since the workloads started. */
export interface RunEvents {
  readonly faults: readonly FaultRecord[]
  readonly leaders: readonly LeadersSample[]
}
