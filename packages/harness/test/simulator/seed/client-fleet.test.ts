// What the clients of a simulated run have seen is reported, also if the cluster does not answer their last reads.
import { expect, it } from 'vitest'
import type { Violation } from '../../../src/shared/check/violation.ts'
import type { InvariantMonitor } from '../../../src/simulator/seed/invariant-monitor.ts'
import type { SeedResult } from '../../../src/simulator/seed/run-seed.ts'
import { describeResult } from '../../../src/simulator/command-line/output.ts'
import { ClientFleet } from '../../../src/simulator/seed/client-fleet.ts'
import type { SimulatedCluster } from '../../../src/simulator/cluster/simulated-cluster.ts'
import { Trace } from '../../../src/simulator/cluster/trace.ts'
import { World } from '../../../src/simulator/cluster/world.ts'
import type { Operation } from '../../../src/shared/history/history.ts'
import type { Load } from '../../../src/shared/workload/workload.ts'

/** Resolves with a fleet whose workloads have no clients, only these judges. */
async function stoppedFleet(judges: Readonly<Record<string, Required<Load>['judge']>>): Promise<ClientFleet> {
  const fleet = new ClientFleet(
    new World(1, new Trace(), () => false),
    {} as SimulatedCluster,
    {} as InvariantMonitor,
  )
  const mix = Object.entries(judges).map(([name, judge]) => ({
    workload: { name, about: name, start: async () => ({ stop: async () => {}, judge }) },
    clients: 0,
  }))
  fleet.start(mix, undefined)
  await fleet.stop()
  return fleet
}

const unanswered = (): Promise<never> => Promise.reject(new Error('no node answers'))

const write: Operation = {
  process: 'c1',
  type: 'ok',
  f: 'set',
  key: 'key-0',
  argument: 'c1.0',
  expectedVersion: null,
  applied: true,
  seen: { value: 'c1.0', version: 1 },
  callMs: 0,
  returnMs: 1,
  position: { epoch: 1, version: 1, t: 0 },
  shard: 1,
  error: null,
}

const emptyRead: Operation = {
  ...write,
  f: 'get',
  argument: null,
  applied: false,
  seen: { value: null, version: null },
  callMs: 2,
  returnMs: 3,
}

it('a workload checker that throws does not discard the violations of another checker', async () => {
  const found: Violation = { checker: 'windows', message: 'counted twice', operations: [] }
  const fleet = await stoppedFleet({ combined: unanswered, windows: async () => [found] })
  await expect(fleet.judge()).rejects.toThrow('no node answers')
  expect(fleet.violations()).toEqual([found])
})

it('a lost write is reported even if the final reads fail', async () => {
  const fleet = await stoppedFleet({ combined: unanswered })
  await expect(fleet.judge()).rejects.toThrow('no node answers')
  fleet.histories.get('combined')?.push(write)
  expect(fleet.violations()).toEqual([])
  fleet.histories.get('combined')?.push(emptyRead)
  expect(fleet.violations().flatMap(({ operations }) => operations)).toContainEqual(emptyRead)
})

it('the result of a seed names the workloads that only their own judge has passed', async () => {
  const fleet = await stoppedFleet({ mine: async () => [] })
  await fleet.judge()
  const result = {
    plan: {},
    counts: {},
    tally: {},
    violations: fleet.violations(),
    workloads: { combined: 9, mine: 9 },
    linearizable: ['combined', ...fleet.linearizable()],
  }
  expect(describeResult(result as unknown as SeedResult)).toContainEqual(
    expect.stringMatching(/not shown to be linearizable: mine$/),
  )
})
