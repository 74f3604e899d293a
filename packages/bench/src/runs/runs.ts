// The table of named runs: `npm run bench -- run NAME`.
import type { NamedRun } from '@quorate/harness'
import { breadth } from './breadth/breadth.ts'
import { operationCounts } from './counts/counts.ts'
import { fairnessBenchmark } from './fairness/fairness.ts'
import { fleet } from './fleet.ts'
import { allKeys } from './full/all-keys.ts'
import { churn } from './full/churn.ts'
import { fullCache } from './full/full-cache.ts'
import { hitRate } from './hit-rate/hit-rate.ts'
import { largeCalls } from './large/large-calls.ts'
import { moreMachines } from './machines/more-machines.ts'
import { near } from './near/near.ts'
import { pageCost } from './page-cost.ts'
import { programBenchmark } from './programs.ts'

export const namedRuns: readonly NamedRun[] = [
  breadth,
  operationCounts,
  fleet,
  fullCache,
  hitRate,
  allKeys,
  churn,
  largeCalls,
  moreMachines,
  near,
  pageCost,
  programBenchmark,
  fairnessBenchmark,
]
