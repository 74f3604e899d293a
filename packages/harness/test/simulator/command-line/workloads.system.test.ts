// A short simulated seed of every workload, so that CI judges each of them. The nightly tier draws fresh seeds.
import { describe, expect, it } from 'vitest'
import type { SeedJob } from '../../../src/simulator/command-line/seed-job.ts'
import { defaultTenant } from '../../../src/shared/workload/tenant.ts'
import { workloads } from '../../../src/shared/workload/workloads.ts'
import { simulateBeforeAll } from '../../support/simulated-seeds.ts'

interface Seed extends SeedJob {
  readonly workload: string
  /** Counts that must be above 0, because the seed would otherwise prove too little. */
  readonly counts?: readonly string[]
}

/** Between regions, a seed of a few seconds would do too little. Such a seed therefore has its nodes side by side. */
const moving = { shards: 2, slotMoves: true, isSlow: false }
const prefixToken = { hasPrefixToken: true }

const trackingCounts = [
  'tracked reads from a cache',
  'tracked keys invalidated',
  'commands that NOLOOP spared',
  'scripts that NOLOOP spared',
]
const trackingWithToken = {
  workload: 'tracking',
  seconds: 1,
  shards: 2,
  hasPrefixToken: true,
  counts: trackingCounts,
}

const wholeCommands = { workload: 'whole-commands', seconds: 2, ...moving }
const wholeCounts = ['slotsMoved', 'audits of over 1,000 keys', 'ordered pipelines']

const serialOrder = { workload: 'serial-order', seconds: 1, shards: 2, isSlow: false }

/** Workloads share a seed where they can, because the start of a cluster costs as much as seconds of load. */
const groups: Readonly<Record<string, readonly Seed[]>> = {
  keys: [
    {
      seed: 11,
      workload: 'register,cas,counter,deadlines,mixed',
      seconds: 4,
      shards: 2,
      hasValueFiles: true,
      counts: ['value files removed'],
    },
    { seed: 12, workload: 'combined,readers,scan,large', seconds: 4, shards: 2, isSlow: false },
    { seed: 13, workload: 'windows,limits,fills,locks', seconds: 6, shards: 2 },
    { seed: 14, workload: 'set,transfers,watch', seconds: 4, shards: 2 },
    {
      seed: 15,
      workload: 'long-keys',
      seconds: 3,
      shards: 2,
      upgrade: true,
      // n2 gets long keys before the plan, so the second rollback finds a directory of the new format.
      schedule: [
        '0.1 rollback node=n2 level=12 power=no for=300',
        '1 raise-level node=n2 to=16 for=1500',
        '2 rollback node=n2 level=12 power=yes for=500',
      ].join('\n'),
      counts: ['raise-level', 'long keys logged', 'directories refused'],
    },
    {
      seed: 1,
      workload: 'tags',
      seconds: 3,
      shards: 2,
      counts: ['tagged entries restored', 'tag state deletions', 'frames lost or duplicated'],
    },
    {
      seed: 3,
      workload: 'loads',
      seconds: 3,
      shards: 2,
      // The loaders are only counted on a quick cluster, so no fault may hit the second round, in which this seed's clients are healthy.
      schedule: '0.3 partition-one node=n2 for=800',
      counts: [
        'promised calls on a quick cluster',
        'loads with a lease',
        'loads without a lease',
        'promised calls with nested calls on a slow cluster',
        'nested calls that hit',
      ],
    },
    {
      seed: 3,
      workload: 'evicting-database',
      seconds: 3,
      ...moving,
      ...prefixToken,
      cache: true,
      counts: ['evictions'],
    },
    {
      seed: 3,
      workload: 'refusing-cache',
      seconds: 2,
      ...moving,
      counts: ['slotsMoved', 'cache keys refused'],
    },
    {
      seed: 1,
      workload: 'kept-entries',
      seconds: 3,
      ...moving,
      cache: true,
      counts: ['evictions', 'kept entries written'],
    },
    { seed: 6, workload: 'buffers', seconds: 2, counts: ['evictions', 'expiries', 'large values read'] },
  ],
  'scripts and streams': [
    {
      seed: 1,
      workload: 'field-expiry',
      seconds: 3,
      ...moving,
      counts: ['expiring fields written', 'slotsMoved'],
    },
    {
      seed: 3,
      workload: 'scripts,queues',
      seconds: 3,
      ...moving,
      ...prefixToken,
      database: 3,
      cache: true,
      counts: ['slotsMoved', 'evictions', 'reads refused to a prefix token'],
    },
    { seed: 14, workload: 'scripts,queues', seconds: 1, shards: 2, isSlow: true },
    {
      seed: 6,
      workload: 'contention',
      seconds: 4,
      shards: 2,
      slotMoves: true,
      cache: true,
      database: 3,
      counts: [
        'sections run ahead',
        'reads of unapplied changes',
        'reads of expired entries',
        'evictions',
        'expiries',
        'slotsMoved',
      ],
    },
    // A stored reply made a leader take this seed's limit for lowered.
    {
      seed: 1_350_211,
      workload: 'contention',
      seconds: 3,
      shards: 1,
      isOld: false,
      faults: ['transfer', 'members'],
    },
    {
      seed: 1,
      workload: 'stored-replies',
      seconds: 4,
      ...moving,
      counts: ['slotsMoved', 'callers of large replies crashed', 'elements drained from a full database'],
    },
    {
      seed: 4,
      workload: 'consumer-groups',
      seconds: 2,
      ...moving,
      ...prefixToken,
      database: 16,
      counts: ['stream entries acknowledged'],
    },
    // This seed has tiny rows, so its string has pages.
    {
      seed: 2,
      workload: 'long-strings',
      seconds: 2,
      ...moving,
      large: true,
      counts: ['long strings changed'],
    },
    // This seed's string has one row. n3 gets splices with several ranges before the plan, so a release of level 13 must refuse its directory.
    {
      seed: 6,
      workload: 'long-strings',
      seconds: 2,
      shards: 2,
      upgrade: true,
      schedule: [
        '0.3 raise-level node=n3 to=16 for=1500',
        '1.5 rollback node=n3 level=13 power=yes for=300',
      ].join('\n'),
      counts: ['long strings changed', 'raise-level', 'directories refused'],
    },
    {
      seed: 860_114,
      workload: 'tracking',
      seconds: 5,
      ...moving,
      ...defaultTenant,
      // Random faults mostly kill nodes, and a connection that dies has no invalidation to lose.
      schedule: [
        '0.2 slots node=n2 for=200 operation={"do":"change","change":{"shards":{"do":"add"}}}',
        '1 partition-one node=n1 for=3900',
      ].join('\n'),
      counts: [...trackingCounts, 'tracked own writes', 'tracking flushes', 'tracking flushes ignored'],
    },
    {
      seed: 1,
      workload: 'resends',
      seconds: 8,
      shards: 2,
      isSlow: false,
      // Few random pauses are long enough. Without a majority, the election after the crash takes long whoever has led.
      schedule: ['0.4 crash nodes=n1,n2 back=0,0 for=700', '2.6 pause node=n3 for=5200'].join('\n'),
      counts: ['resends after a long stall', 'resends after an election'],
    },
    { seed: 3_001, ...trackingWithToken, database: 7 },
    { seed: 3_002, ...trackingWithToken, database: 16 },
  ],
  'the order and the repeats of writes': [
    {
      seed: 4,
      workload: 'write-order',
      seconds: 2,
      ...moving,
      counts: ['ordered large writes', 'link faults within a series'],
    },
    { seed: 4, workload: 'removals', seconds: 2, ...moving, counts: ['reads after a rejected removal'] },
  ],
  'the plain port': [
    { seed: 6, ...wholeCommands, hasValueFiles: false, counts: [...wholeCounts, 'atomic flushes'] },
    { seed: 1, ...serialOrder, counts: ['commands refused for the quota', 'long replies compared'] },
    {
      seed: 2,
      ...serialOrder,
      ...prefixToken,
      counts: ['commands refused for rights', 'native writes in order', 'tracking connections'],
    },
    {
      seed: 1,
      workload: 'bank',
      seconds: 2,
      shards: 2,
      isSlow: false,
      upgrade: true,
      counts: ['upgrades finalized'],
    },
  ],
}

it('every workload that the simulator can run has a seed', () => {
  const simulated = workloads.filter(({ whyNotSimulated }) => whyNotSimulated === undefined)
  const seeded = new Set(
    Object.values(groups).flatMap((seeds) => seeds.flatMap(({ workload }) => workload.split(','))),
  )
  expect(simulated.map(({ name }) => name).filter((name) => !seeded.has(name))).toEqual([])
})

const resultOf = simulateBeforeAll(Object.values(groups).flat())

describe.each(Object.entries(groups))('%s', (_, seeds) => {
  it.each(seeds)('$workload: every guarantee holds under the faults of seed $seed', (job) => {
    const { workload, counts = [] } = job
    const { workloads: operations, tally, faults, slotsMoved, evictions, expiries } = resultOf(job)
    const counted: Record<string, number> = {
      ...operations,
      ...tally,
      ...faults,
      slotsMoved,
      evictions,
      expiries,
    }
    for (const name of [...workload.split(','), ...counts]) expect(counted[name], name).toBeGreaterThan(0)
  })
})
