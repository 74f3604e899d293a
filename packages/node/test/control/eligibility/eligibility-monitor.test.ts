// The watchdogs of the disk and of commits allow for the grace of a starved cluster.
import { expect, it } from 'vitest'
import {
  EligibilityMonitor,
  type EligibilityMonitorDeps,
} from '../../../src/control/eligibility/eligibility-monitor.ts'
import type { NodeEvent } from '../../../src/event.ts'
import type { NodeReplica } from '../../../src/replication/group/host.ts'

/** Ticks a leader whose last entry never commits, and returns the time of the first event. `busySince` is the start of a hanging write. */
function firstEvent(
  graceMs: number,
  busySince: number | null,
  largeAppendMs = 0,
): { code: string | undefined; atMs: number } {
  let nowMs = 0
  const events: NodeEvent[] = []
  const monitor = new EligibilityMonitor({
    now: () => nowMs,
    event: (event: NodeEvent) => events.push(event),
    starvation: { graceMs },
    storage: { log: { durations: { counts: [], sumMs: 0 }, stats: { busySince } } },
    successors: { transfer: () => false },
  } as unknown as EligibilityMonitorDeps)
  const raft = {
    role: 'leader',
    self: 1,
    currentTerm: 1,
    commitIndex: 1,
    lastIndex: 2,
    configuration: { voters: [1, 2, 3], outgoing: [] },
    matchIndexOf: () => 1,
  }
  const leader = { group: 1, incarnation: 1, isLeader: true, raft, largeAppendMs } as unknown as NodeReplica
  for (; nowMs < 60_000; nowMs += 50) {
    monitor.checkDisk()
    monitor.checkReplica(leader, undefined)
    if (events.length > 0) break
  }
  return { code: events[0]?.code, atMs: nowMs }
}

it('a disk counts as stalled after a second and the grace', () => {
  expect(firstEvent(0, 0)).toEqual({ code: 'disk_watch', atMs: 1_000 })
  expect(firstEvent(2_000, 0)).toEqual({ code: 'disk_watch', atMs: 3_000 })
})

it('a leader counts as stuck after three election timeouts, each with the grace', () => {
  expect(firstEvent(0, null)).toEqual({ code: 'leader_stuck', atMs: 1_800 })
  expect(firstEvent(2_000, null)).toEqual({ code: 'leader_stuck', atMs: 7_800 })
})

it('a leader that keeps sending a large entry counts as stuck once the entry has had its time', () => {
  expect(firstEvent(0, null, 14_000)).toEqual({ code: 'leader_stuck', atMs: 15_800 })
})
