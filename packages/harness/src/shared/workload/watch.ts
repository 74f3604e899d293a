// Clients write keys in several slots while others watch them. check/watch/ checks the events that the watchers received.
//
// The writers set, count, delete, renew and transact in eight slots. There are four watchers in the simulator, and 50 on real processes.
// Some are slow, some start anew, and some resume from their cursor in a new client. Each stream must follow one list of changes in order,
// with transactions whole, and end at the final reads. No read may be older than an event that any watcher has had.
//
// On real processes a run fails with any gap if there was no fault, and otherwise with as many gaps as watchers times changes of leader.
import { violationsOf, type Violation } from '../check/violation.ts'
import { BEHIND } from '../check/watch/completeness.ts'
import { countGaps, countLeaderChanges, tooManyGaps } from '../check/watch/gaps.ts'
import type { Stream, StreamEvent } from '../check/watch/stream.ts'
import { checkWatches } from '../check/watch/watches.ts'
import type { Clients } from './clients.ts'
import type { Operation } from '../history/history.ts'
import { watchedKeys, WatchWriter } from './watch-writes.ts'
import { Watchers } from './watchers.ts'
import type { Worker } from './worker.ts'
import { requireCoverage, withEvictions, type Workload, type WorkloadContext } from './workload.ts'

/**
 * - `resumers`: the number of watchers that keep resuming on a new client.
 * - `writers`: low in real runs, where all clients compete for the harness's process.
 * - `changesMin`: the minimum number of changes that a run must deliver. It is low in the simulator, where all watchers of a short run
 *   might watch single keys.
 */
const SIZES = {
  real: { watchers: 50, resumers: 10, writers: 4, thinkMs: 50, readFraction: 0.02, changesMin: 500 },
  simulated: { watchers: 4, resumers: 1, writers: 2, thinkMs: 5, readFraction: 0.1, changesMin: 1 },
} as const

/**
 * After the last write, entries still have to expire and slow watchers have to catch up. The check is therefore tried up to `POLLS_MAX`
 * times, with a pause of `POLL_MS` before each try.
 */
const POLLS_MAX = 10
const POLL_MS = 2_000

const violation = violationsOf('watch')

export const watch: Workload = {
  name: 'watch',
  about: 'watchers receive each change once and in order, or a gap',
  needs: ['quorate'],
  simulated: { share: 0.25, judgesEvictions: true },
  start: async (context) => {
    const isReal = context.slowdown === 1
    const size = SIZES[isReal ? 'real' : 'simulated']
    const [writer, watchers] = [new WatchWriter(), new Watchers(context, size.readFraction)]
    const bursts = { keys: () => watchedKeys }
    const writing = await context.repeat('watch-writer', writer.step, {
      count: size.writers,
      thinkMs: size.thinkMs,
      bursts,
    })
    const watching = await context.repeat('watcher', watchers.step, {
      count: size.watchers - size.resumers,
      // In a real run, burst reads from twenty more near caches would starve the watchers of CPU.
      bursts: isReal ? null : bursts,
    })
    const resuming = Promise.all(
      Array.from({ length: size.resumers }, (_, index) => watchers.resumeRepeatedly(`resumer-${index + 1}`)),
    )
    // Avoid an unhandled rejection. `judge` awaits this promise later.
    resuming.catch(() => {})
    const count = (...types: StreamEvent['type'][]): number => countEvents(watchers.streams, types)
    const gaps = (): number => watchers.streams.reduce((sum, stream) => sum + countGaps(stream), 0)
    let leaderChanges = 0
    return {
      // The watchers keep running until `judge` has seen them catch up with the final reads.
      stop: async () => {
        await writing.stop()
        watchers.drain()
      },
      judge: async () => {
        const history = (): Operation[] => [...writing.history, ...watching.history, ...writer.transacted]
        const violations = await judgeWhenCaughtUp(context, writing, watchers, history)
        watchers.end()
        await Promise.all([watching.stop(), resuming])
        return [...watchers.failures.map((failure) => violation(failure)), ...violations]
      },
      lacks: (during) => {
        leaderChanges = countLeaderChanges(during.leaders)
        const changes = count('set', 'gone')
        // Only real runs limit the number of gaps in a watch. The simulator does not report its faults to workloads, and many of them
        // deliberately destroy the recent changes that a watch needs to resume.
        const excess = isReal ? tooManyGaps(gaps(), size.watchers, during) : null
        return [
          ...requireCoverage(
            changes >= size.changesMin,
            'watch',
            `watchers received only ${changes} changes`,
          ),
          ...requireCoverage(
            watchers.streams.some(({ isOpen }) => isOpen),
            'watch',
            'no watch lasted until the final reads',
          ),
          ...requireCoverage(!isReal || count('resumed') > 0, 'watch', 'no watcher resumed from a cursor'),
          ...requireCoverage(!isReal || count('current') > 0, 'watch', 'no watcher received `current`'),
          ...requireCoverage(excess === null, 'watch-gaps', excess ?? ''),
        ]
      },
      tally: () => ({
        watches: watchers.streams.length,
        'watch events': count('set', 'gone'),
        'watch scans': count('current'),
        'watch resumes': count('resumed'),
        'watch gaps': gaps(),
        ...(isReal ? { 'watch leader changes': leaderChanges } : {}),
      }),
    }
  },
}

/** Reads all keys and checks the watches. Retries as long as the only violations are watchers that have not caught up with those reads. */
function judgeWhenCaughtUp(
  context: WorkloadContext,
  clients: Clients,
  watchers: Watchers,
  history: () => Operation[],
): Promise<Violation[]> {
  return clients.once(async (worker) => {
    for (let attempt = 1; ; attempt += 1) {
      await watchers.markOpen(POLL_MS)
      const finalReads = await readAll(worker)
      const { streams } = watchers
      const violations = checkWatches({
        keys: watchedKeys,
        history: withEvictions(history(), context),
        streams,
        finalReads,
      })
      if (finalReads.size < watchedKeys.length)
        violations.push(
          violationsOf(BEHIND)(`${watchedKeys.length - finalReads.size} keys could not be read at the end`),
        )
      const mayPass = violations.length > 0 && violations.every(({ checker }) => checker === BEHIND)
      if (!mayPass || attempt === POLLS_MAX) return violations
    }
  })
}

async function readAll({ run }: Worker): Promise<Map<string, Operation>> {
  const reads = await Promise.all(watchedKeys.map((key) => run({ f: 'get', key })))
  return new Map(reads.filter(({ type }) => type === 'ok').map((read) => [read.key, read]))
}

const countEvents = (streams: readonly Stream[], types: readonly StreamEvent['type'][]): number =>
  streams.reduce(
    (sum, { received }) => sum + received.filter(({ event }) => types.includes(event.type)).length,
    0,
  )
