// Clients read and invalidate tagged entries, while tag state is lost and old entries are restored.
//
// check/tags.ts judges the reads. A read may show an older revision only if the invalidation was soft and the read accepts stale values.
// A client's reads must also obey its failed invalidations, except those of every second worker, which turns `retryInvalidations` off.
//
// The clients use known and late tags, inherited tags, `set` with `since`, scans, all three consistencies and `invalidateAll`. They also
// delete state keys, and write back the bytes of old entries, as a restore does. Seeds with a size limit evict state, and the state lies
// in a slot that the faults often move. The summary counts these events. A run fails with fewer than 10 hits or 3 invalidations.
import { isTagStateKey, QuorateError } from '@quorate/protocol'
import { TagChecker } from '../check/tags.ts'
import { PREFIX, type TagRun, TAGS, TagSteps } from './tag-steps.ts'
import type { Step, Worker } from './worker.ts'
import { requireCoverage, type Workload } from './workload.ts'

const weights: Readonly<Record<keyof TagSteps, number>> = {
  get: 30,
  getMany: 5,
  scan: 2,
  loadRow: 18,
  loadPage: 8,
  loadInheritingPage: 12,
  setSince: 7,
  invalidate: 14,
  invalidateAll: 1,
  deleteState: 5,
  restore: 4,
}
const STEPS = Object.entries(weights).flatMap(([name, weight]) =>
  Array.from({ length: weight }, () => name as keyof TagSteps),
)

const HITS_MIN = 10
const INVALIDATIONS_MIN = 3
const VIOLATIONS_SHOWN = 5

export const tags: Workload = {
  name: 'tags',
  about: 'tagged and nested entries; no read may return an invalidated value',
  needs: ['quorate'],
  hasShortTimeouts: true,
  simulated: {
    share: 0,
    isExclusive: true,
    clients: 3,
    judgesEvictions: true,
    extraShardBytes: 2_000,
    toleratesEviction: (key) => key.includes(PREFIX),
  },
  start: async (context) => {
    const checker = new TagChecker(TAGS)
    const run: TagRun = {
      checker,
      saved: [],
      epochs: new Set(),
      workers: 0,
      kept: 0,
      restores: 0,
      deletions: 0,
    }
    const stepsOf = new WeakMap<Worker, TagSteps>()
    const step: Step = async (worker) => {
      const steps = stepsOf.get(worker) ?? new TagSteps(run, worker)
      stepsOf.set(worker, steps)
      try {
        await steps[worker.random.pick(STEPS)]()
      } catch (error) {
        // No fault explains an invalid argument or value.
        if (!(error instanceof QuorateError) || error.code.endsWith('_INVALID')) throw error
      }
    }
    const clients = await context.repeat('tags', step, { workers: 2, thinkMs: 4 })
    return {
      stop: () => clients.stop(),
      judge: async () => checker.violations.slice(0, VIOLATIONS_SHOWN),
      lacks: () =>
        requireCoverage(
          checker.hits >= HITS_MIN && checker.invalidations >= INVALIDATIONS_MIN,
          'tags',
          `the run had ${checker.hits} hits and ${checker.invalidations} invalidations, expected at least ${HITS_MIN} and ${INVALIDATIONS_MIN}`,
        ),
      tally: () => ({
        'tagged hits': checker.hits,
        'tag invalidations': checker.invalidations,
        'tag invalidations kept': run.kept,
        'tagged entries restored': run.restores,
        'tag state deletions': run.deletions,
        'tag state evictions':
          context.evictions?.filter(({ key }) => isTagStateKey(Buffer.from(key))).length ?? 0,
        'tag state moves': Math.max(0, run.epochs.size - 1),
      }),
    }
  },
}
