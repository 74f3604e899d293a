// Measures how long writes wait for a program that remembers their key and is stopped or killed.
import { leaseClient, probe } from './clients.ts'
import { atMost, type Figure, shown } from './figure.ts'
import { Program } from './program.ts'
import type { Stage } from './stage.ts'

/** Long enough for a second wait of 600 ms to show. */
const WATCH_MS = 1500
const WAIT_MS_MAX = 700
/** A write that takes longer has waited for a near cache; no disk that is fit for this run needs so long. */
const DELAYED_MS = 150

export async function measureStalls(stage: Stage): Promise<Figure[]> {
  const { endpoints } = await stage.cluster(true)
  // Two clients, because operations of one client share requests, and a request waits as a whole.
  const [writer, bystander] = [await leaseClient(endpoints, false), await leaseClient(endpoints, false)]
  const watch = (key: string) => {
    const end = AbortSignal.timeout(WATCH_MS)
    return Promise.all([
      probe(() => writer.set(key, 'new'), end),
      probe(() => bystander.set('other', 'new'), end),
    ])
  }
  const [, before] = await watch('unremembered')
  const figures = [shown('before: longest write', Math.max(...before), 'ms')]
  for (const [what, signal] of [
    ['stopped', 'SIGSTOP'],
    ['killed', 'SIGKILL'],
  ] as const) {
    await writer.set(what, 'old')
    const programs = await Program.start(endpoints, {})
    for (const program of programs) {
      await program.request({ do: 'remember', key: what })
      program.signal(signal)
    }
    const [remembered, others] = await watch(what)
    await Promise.all(programs.map((program) => program.kill()))
    const delayed = remembered.filter((ms) => ms > DELAYED_MS).length
    figures.push(
      atMost(`${what}: longest write of its key`, Math.max(...remembered), WAIT_MS_MAX, 'ms'),
      {
        ...shown(`${what}: writes of its key that waited`, delayed, ''),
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
  return figures
}
