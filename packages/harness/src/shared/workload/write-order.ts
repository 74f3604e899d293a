// Each client calls series of writes on a few keys of its own, and awaits none before it calls the next. `../check/write-order.ts` judges
// their order by the logs. A tagged value must also be gone after the same client's later `invalidate`. Some of the keys are lists,
// whose pushes travel in bundles of programs.
//
// Some writes are aborted or have short timeouts. In the middle of a series, the client's connections may stall, break or slow down, and a
// shard may lose its session. The cache is small enough that the nodes refuse some pinned writes.
//
// After the faults, each surviving client calls one more series with every form of write, and all must succeed. A series of plain writes
// or pushes of one key must then take about as long as one write.
import { limits } from '@quorate/protocol'
import { type Violation, violationsOf } from '../check/violation.ts'
import { checkWriteOrder } from '../check/write-order.ts'
import { keysOf, registerShape } from '../history/plan.ts'
import type { ClientHost } from '../lab/client-host.ts'
import type { FaultHandle } from '../lab/network.ts'

import { loseNextSession } from '../lab/session-loss.ts'
import { HostFaults } from './host-faults.ts'
import { type LastingClients, repeatAndLast } from './lasting-clients.ts'
import { untilAnswered } from './program-calls.ts'
import type { Worker } from './worker.ts'
import { type Load, requireCoverage, type Tally, type Workload, type WorkloadContext } from './workload.ts'
import {
  LARGE_LENGTH,
  ORDERED_PREFIX,
  plainWrite,
  pushWrite,
  seriesKinds,
  type SeriesRun,
  SeriesWriter,
  taggedWrite,
  type Target,
  type WriteForm,
  writeForms,
} from './write-series.ts'

const violation = violationsOf('write-order')

const SERIES_LENGTH = [2, 24] as const
/** The other writes of a series go to any of the client's keys. */
const SAME_KEY_PROBABILITY = 0.7
/** The other writes are called in the same turn as the write before. */
const GAP_PROBABILITY = 0.3
const GAP_MS = [1, 300] as const
/** Few series have a burst of plain writes, which may need a second session, or of pushes, which need several bundles. */
const BURST_PROBABILITY = 0.003
const BURST_LENGTH = [limits.sessionWindow - 20, limits.sessionWindow + 200] as const
const SESSION_LOSS_PROBABILITY = 0.015
/** The longer stalls make the client replace its silent connection. */
const STALL_MS = [20, 2_500] as const
const SLOW_ROUND_TRIP_MS = [5, 400] as const

const PLAIN_WRITES = 64
/** A series may take this many times as long as one write, because syncs vary, and its writes may fall into two log entries. */
const SERIES_FACTOR_MAX = 6
/** The quickest of these attempts counts, because a healed cluster still moves its leaders. */
const TIMED_ATTEMPTS = 3
const ACKNOWLEDGED_MIN = 30
const VIOLATIONS_SHOWN = 5

export const writeOrder: Workload = {
  name: 'write-order',
  about:
    "series of writes that nobody awaits, which must apply in the order of one client's calls; only in the simulator",
  needs: ['simulated-ports'],
  hasShortTimeouts: true,
  simulated: {
    share: 0,
    clients: 4,
    isExclusive: true,
    readsChanges: true,
    judgesEvictions: true,
    // The header of tags makes a value a little longer.
    valueBytesMax: LARGE_LENGTH + 4_096,
    toleratesEviction: (key) => key.includes(ORDERED_PREFIX) || key.includes('\0'),
  },
  start: (context) => new OrderLoad(context).start(),
}

class OrderLoad implements Load {
  readonly #context: WorkloadContext
  readonly #run: SeriesRun = { writes: new Map(), writers: new Map(), lastId: 0 }
  readonly #violations: Violation[] = []
  readonly #faults: HostFaults
  #healed: Promise<void> = Promise.resolve()
  #clients: LastingClients | null = null
  /** The calls that have succeeded before `stop`. */
  #acknowledged = 0
  #linkFaults = 0

  constructor(context: WorkloadContext) {
    this.#context = context
    this.#faults = new HostFaults(context, () => [])
  }

  async start(): Promise<this> {
    const step = (worker: Worker): Promise<void> => this.#callSeries(this.#writerOf(worker))
    this.#clients = await repeatAndLast(this.#context, 'write-order', step, { thinkMs: 1 })
    this.#healed = this.#faults.run()
    return this
  }

  async stop(): Promise<void> {
    this.#faults.stop()
    await Promise.all([this.#healed, this.#clients?.stop()])
  }

  async recover(): Promise<void> {
    for (const worker of this.#clients?.survivors() ?? []) await this.#checkLiveness(this.#writerOf(worker))
    await this.#clients?.close()
  }

  async judge(): Promise<Violation[]> {
    const inversions = this.#inversionsOf(this.#run)
    return [...inversions.slice(0, VIOLATIONS_SHOWN), ...this.#violations.slice(0, VIOLATIONS_SHOWN)]
  }

  lacks(): ReturnType<typeof requireCoverage> {
    const acknowledged = this.#acknowledged
    return requireCoverage(
      acknowledged >= ACKNOWLEDGED_MIN,
      'write-order',
      `only ${acknowledged} writes were acknowledged`,
    )
  }

  tally(): Tally {
    const counts: Record<string, number> = { 'link faults within a series': this.#linkFaults }
    for (const { outcome, code, form } of [...this.#run.writes.values()].flat()) {
      const names = [`ordered writes ${outcome}`]
      if (outcome === 'ok' && form.startsWith('large'))
        names.push(form === 'large push' ? 'ordered large pushes' : 'ordered large writes')
      if (form.endsWith('push')) names.push(`ordered pushes ${outcome}`)
      if (code !== null) names.push(`ordered ${code}`)
      for (const name of names) counts[name] = (counts[name] ?? 0) + 1
    }
    return counts
  }

  #inversionsOf({ writes }: SeriesRun): Violation[] {
    const { applied } = this.#context
    if (applied === undefined) throw new Error('the workload write-order needs the simulator')
    return [...writes].flatMap(([key, ofKey]) => checkWriteOrder(key, ofKey, applied.of(key)))
  }

  #writerOf(worker: Worker): SeriesWriter {
    const run = this.#run
    let writer = run.writers.get(worker)
    if (writer === undefined) {
      // The simulator often moves the slots of these keys.
      writer = new SeriesWriter(run, worker, worker.random.shuffle(keysOf(registerShape)))
      run.writers.set(worker, writer)
      for (const { list } of writer.targets) this.#context.applied?.followList(list)
      if (worker.host !== null) this.#faults.hosts.add(worker.host)
    }
    return writer
  }

  async #callSeries(writer: SeriesWriter): Promise<void> {
    const { random, clock, host } = writer.worker
    const usual = random.pick(writer.targets)
    const kind = random.pick(seriesKinds)
    const calls: Promise<Error | null>[] = []
    let fault: Promise<void> | undefined
    let succeeded: (() => void) | undefined
    for (let left = random.wholeOfAnyScale(...SERIES_LENGTH); left > 0; left -= 1) {
      if (host !== null && random.chance(kind.linkFaultProbability))
        fault ??= this.#impairLinks(host, new Promise((resolve) => (succeeded = resolve)))
      if (host !== null && random.chance(SESSION_LOSS_PROBABILITY)) loseNextSession(host)
      const target = random.chance(SAME_KEY_PROBABILITY) ? usual : random.pick(writer.targets)
      const call = writer.write(random.pick(kind.forms), target, true)
      calls.push(
        call.then((error) => {
          if (error === null) succeeded?.()
          return error
        }),
      )
      if (random.chance(BURST_PROBABILITY))
        for (let count = random.wholeBetween(...BURST_LENGTH); count > 0; count -= 1)
          calls.push(writer.write(kind.usual, random.pick([usual, target]), false))
      if (random.chance(GAP_PROBABILITY)) await clock.sleep(random.wholeOfAnyScale(...GAP_MS))
    }
    const errors = await Promise.all(calls)
    this.#acknowledged += errors.filter((error) => error === null).length
    await this.#checkInvalidated(writer)
    await fault
    if (host !== null) host.sending = null
  }

  /** Half of the faults end with the next success, because the following write would tell the shard to refuse the stalled ones. */
  async #impairLinks(host: ClientHost, success: Promise<void>): Promise<void> {
    const { random, clock } = this.#context
    const fault = random.pick<() => FaultHandle | null>([
      () => host.stall(),
      () => host.stall(),
      () => host.disconnect(),
      () => host.delay(random.wholeOfAnyScale(...SLOW_ROUND_TRIP_MS)),
    ])()
    await (random.chance(0.5)
      ? Promise.race([success, clock.sleep(STALL_MS[1])])
      : clock.sleep(random.wholeOfAnyScale(...STALL_MS)))
    if (fault !== null) this.#linkFaults += 1
    await fault?.end()
  }

  async #checkInvalidated(writer: SeriesWriter): Promise<void> {
    const problems = await Promise.all(writer.targets.map(({ key }) => writer.findInvalidated(key)))
    for (const problem of problems) if (problem !== null) this.#violations.push(violation(problem))
  }

  async #checkLiveness(writer: SeriesWriter): Promise<void> {
    const { worker, targets } = writer
    const { random } = this.#context
    // The client may still take a node for away.
    for (const target of targets)
      await untilAnswered(
        worker,
        async () => (await writer.write(taggedWrite, target, false)) === null || undefined,
      )
    const target = random.pick(targets)
    const forms = random.shuffle(writeForms.filter(({ trait }) => trait !== 'refusable'))
    const errors = await Promise.all(forms.map((form) => writer.write(form, target, false)))
    for (const [at, error] of errors.entries())
      if (error !== null)
        this.#violations.push(
          violation(`${worker.name}: a ${forms[at]?.name} failed in a healed cluster: ${error.message}`),
        )
    await this.#checkInvalidated(writer)
    for (const form of [plainWrite, pushWrite]) await this.#checkPipelined(writer, form, target)
  }

  async #checkPipelined(writer: SeriesWriter, form: WriteForm, target: Target): Promise<void> {
    const { clock } = this.#context
    const msOf = async (length: number): Promise<number> => {
      const startedMs = clock.nowMs()
      await Promise.all(Array.from({ length }, () => writer.write(form, target, false)))
      return clock.nowMs() - startedMs
    }
    const attempts: string[] = []
    while (attempts.length < TIMED_ATTEMPTS) {
      const [oneMs, seriesMs] = [await msOf(1), await msOf(PLAIN_WRITES)]
      if (seriesMs <= SERIES_FACTOR_MAX * oneMs) return
      attempts.push(`${seriesMs.toFixed(1)} ms against ${oneMs.toFixed(1)} ms`)
    }
    this.#violations.push(
      violation(
        `${writer.worker.name}: ${PLAIN_WRITES} calls of ${form.name} on one key took far longer than one: ${attempts.join(', ')}`,
      ),
    )
  }
}
