// Measures how long writes stall when a client that has their key in its near cache is paused or killed.
import { leaseClient, probe } from './clients.ts'
import { atMost, type Stat, reportOnly } from '../stat.ts'
import { ClientProcess } from './client-process.ts'
import type { NearBenchClusters } from './clusters.ts'

/** Long enough to reveal a second 600 ms stall after the first. */
const WATCH_MS = 1500
const WAIT_MS_MAX = 700
/**
 * A write that takes longer than this is assumed to have waited for a near cache, because no disk suitable for this benchmark is that slow.
 */
const DELAYED_MS = 150

export async function measureStalls(clusters: NearBenchClusters): Promise<Stat[]> {
  const { endpoints } = await clusters.cluster(true)
  // Use two clients, because one client batches its operations into requests, and a stalled write would delay its whole batch.
  const [writer, bystander] = [await leaseClient(endpoints, false), await leaseClient(endpoints, false)]
  const watch = (key: string) => {
    const end = AbortSignal.timeout(WATCH_MS)
    return Promise.all([
      probe(() => writer.set(key, 'new'), end),
      probe(() => bystander.set('other', 'new'), end),
    ])
  }
  const [, before] = await watch('unremembered')
  const stats = [reportOnly('before: longest write', Math.max(...before), 'ms')]
  for (const [what, signal] of [
    ['stopped', 'SIGSTOP'],
    ['killed', 'SIGKILL'],
  ] as const) {
    await writer.set(what, 'old')
    const programs = await ClientProcess.start(endpoints, {})
    for (const program of programs) {
      await program.request({ do: 'remember', key: what })
      program.signal(signal)
    }
    const [cached, others] = await watch(what)
    await Promise.all(programs.map((program) => program.kill()))
    const delayed = cached.filter((ms) => ms > DELAYED_MS).length
    stats.push(
      atMost(`${what}: longest write of its key`, Math.max(...cached), WAIT_MS_MAX, 'ms'),
      {
        ...reportOnly(`${what}: writes of its key that waited`, delayed, ''),
        target: { expected: 'exactly 1', isMet: delayed === 1 },
      },
      atMost(
        `${what}: longest write of another key`,
        Math.max(...others),
        Math.max(DELAYED_MS, ...before),
        'ms',
      ),
    )
  }
  await Promise.all([writer.close(), bystander.close()])
  return stats
}
