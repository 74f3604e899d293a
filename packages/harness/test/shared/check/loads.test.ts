// The checker of the workload `loads` finds each kind of violation, and accepts the histories that only look like one.
import { describe, expect, it } from 'vitest'
import type {
  KeyHistory,
  LoadCall,
  LoaderPlan,
  LoaderRun,
  LoadHistory,
} from '../../../src/shared/check/load-history.ts'
import { checkLoads } from '../../../src/shared/check/loads.ts'

const value = (afterMs: number): LoaderPlan => ({ ends: 'value', afterMs })
const nothing = (afterMs: number): LoaderPlan => ({ ends: 'nothing', afterMs })
const error = (afterMs: number): LoaderPlan => ({ ends: 'error', afterMs })

/** The history of one key, with a timeout of 1,000 ms. The cluster is quick unless a test adds a slow probe. */
class Script {
  readonly key: KeyHistory
  readonly history: LoadHistory

  constructor({ ttlMs = 60_000, hasStaleIfError = false } = {}) {
    this.key = { key: 'k', ttlMs, hasStaleIfError, calls: [], loads: [], changes: [], leaseReads: [] }
    this.history = { timeoutMs: 1_000, keys: [this.key], probes: [], stalls: [] }
  }

  get verdict(): string {
    return checkLoads(this.history)
      .map(({ message }) => message)
      .join('\n')
  }

  timesOut(client: string, fromMs: number, loader: LoaderPlan, awayAfterMs?: number): LoadCall {
    const outcome = { type: 'rejected', code: 'TIMEOUT' } as const
    const call = { client, fromMs, toMs: fromMs + 1_000, loader, outcome, awayAfterMs }
    this.key.calls.push(call)
    return call
  }

  /** Adds a call that runs its loader, and gets the loader's outcome if that comes in time. */
  loads(
    client: string,
    fromMs: number,
    loader: LoaderPlan,
    { hasLease = true, waitMs = 5, awayAfterMs = undefined as number | undefined } = {},
  ): LoaderRun {
    const call = this.timesOut(client, fromMs, loader, awayAfterMs)
    const toMs = Math.min(call.toMs, fromMs + waitMs + loader.afterMs)
    const load = { call, hasLease, revision: this.key.changes.length, fromMs: fromMs + waitMs, toMs }
    this.key.loads.push(load)
    if (toMs < call.toMs) Object.assign(call, { toMs, outcome: { type: loader.ends, load } })
    return load
  }

  hits(client: string, fromMs: number, load: LoaderRun): void {
    this.key.calls.push({
      client,
      fromMs,
      toMs: fromMs + 2,
      loader: value(1),
      outcome: { type: 'value', load },
    })
  }

  /** Lets a call that began just before `fromMs` see the lease until `toMs`. */
  sees(client: string, lease: number, fromMs: number, toMs: number, remainingMs = 400): void {
    const call = { client, fromMs: fromMs - 5, toMs, loader: value(1) }
    for (const atMs of [fromMs, toMs]) this.key.leaseReads.push({ call, lease, atMs, remainingMs })
  }

  changes(fromMs: number, toMs: number): void {
    this.key.changes.push({ revision: this.key.changes.length + 1, fromMs, toMs })
  }

  isSlow(fromMs: number, toMs: number): void {
    this.history.probes.push({ fromMs, toMs, hasFailed: false })
  }
}

describe('deadlines', () => {
  it('a slow cluster excuses no timeout of a loader that needs half of the timeout', () => {
    const script = new Script()
    script.isSlow(0, 900)
    script.timesOut('a', 0, value(501))
    expect(script.verdict).toBe('')
    script.timesOut('b', 0, value(500))
    expect(script.verdict).toMatch(/^b's .* timed out, but had to wait for no other load;/)
  })

  it('a slow cluster excuses the timeout of a call that has seen a lease', () => {
    const script = new Script()
    const call = script.timesOut('a', 0, value(400))
    script.key.leaseReads.push({ call, lease: 0.1, atMs: 300, remainingMs: 400 })
    expect(script.verdict).toContain('timed out')
    script.isSlow(0, 300)
    expect(script.verdict).toBe('')
  })

  it('one long load excuses a timeout, but a series of short loads does not', () => {
    const [long, series] = [new Script(), new Script()]
    for (const script of [long, series]) script.timesOut('a', 0, nothing(300))
    long.sees('a', 0.1, 5, 700)
    for (const start of [5, 305, 605]) series.sees('a', start / 1_000, start, start + 290)
    expect(long.verdict).toBe('')
    expect(series.verdict).toContain('no other load for more than 290 ms')
  })

  it.each([
    [20, ''],
    [350, 'no other load for more than 400 ms'],
  ])('two waits count together only if the first lease expired (%i ms were left)', (remainingMs, verdict) => {
    const script = new Script()
    script.timesOut('a', 0, value(300))
    script.sees('a', 0.1, 5, 380, remainingMs)
    script.sees('a', 0.2, 420, 820)
    expect(script.verdict.replace(/.*wait for |;.*/g, '')).toBe(verdict)
  })

  it('a load that the call shares takes the place of its loader, and excuses no wait before it', () => {
    const script = new Script()
    script.changes(0, 1)
    script.timesOut('a', 0, value(10))
    script.loads('a', 100, value(900), { waitMs: 500, hasLease: false })
    expect(script.verdict).toContain('timed out')
    script.sees('a', 0.1, 5, 590)
    expect(script.verdict).toBe('')
  })

  it('a load excuses nothing once the client has seen it run for a whole timeout', () => {
    const script = new Script()
    script.sees('a', 0.1, 5, 2_100)
    script.sees('b', 0.1, 1_105, 2_100)
    script.timesOut('a', 0, value(10))
    script.timesOut('b', 1_100, value(10))
    expect(script.verdict).toBe('')
    script.timesOut('a', 600, value(10))
    expect(script.verdict).toMatch(/^a's getOrSet of k \[600, 1600\].* more than 405 ms/)
  })

  it('only a stall of its own client excuses a late call', () => {
    const script = new Script()
    script.timesOut('a', 0, value(10)).toMs = 1_500
    script.history.stalls.push({ client: 'b', fromMs: 100, toMs: 1_500 })
    expect(script.verdict).toContain('outlasted its timeout')
    script.history.stalls.push({ client: 'a', fromMs: 100, toMs: 1_500 })
    expect(script.verdict).toBe('')
  })

  it('no call may fail before its timeout', () => {
    const script = new Script()
    script.timesOut('a', 0, value(900)).toMs = 300
    expect(script.verdict).toContain('failed early')
  })

  it('awayAfter limits the wait for the cluster, but not the wait for another load', () => {
    const script = new Script()
    script.loads('a', 0, value(10), { waitMs: 330, awayAfterMs: 250 })
    expect(script.verdict).toContain('waited 330 ms for the cluster')
    script.sees('a', 0.1, 5, 300)
    expect(script.verdict).toBe('')
  })
})

describe('a timeout on a slow cluster, with nested calls and a loader of 200 ms', () => {
  function timedOutPage(): { page: Script; outer: LoadCall } {
    const page = new Script()
    page.isSlow(0, 900)
    return { page, outer: page.timesOut('a', 0, value(200)) }
  }

  /** Adds a row whose call begins at `fromMs`, and starts its loader at `loadsAtMs`. */
  function addRow(
    page: Script,
    outer: LoadCall,
    fromMs: number,
    loadsAtMs: number,
  ): { row: Script; call: LoadCall } {
    const row = new Script()
    page.history.keys.push(row.key)
    const { call } = row.loads('a', fromMs, value(10), { waitMs: loadsAtMs - fromMs })
    return { row, call: Object.assign(call, { outer }) }
  }

  it.each([
    ['a lease that was gone before the nested call', 100, 390, 0],
    ['a short wait', 450, 500, 110],
    ['a lease that outlasts the start of the nested loader', 800, 1_200, 40],
  ])('is not excused by %s', (_, fromMs, toMs, waitedMs) => {
    const { page, outer } = timedOutPage()
    addRow(page, outer, 400, 840).row.sees('a', 0.1, fromMs, toMs)
    expect(page.verdict).toContain(`its nested calls waited at most ${waitedMs} ms`)
  })

  it.each([50, 51])('is excused by hits only if they are quick (%i ms)', (hitMs) => {
    const { page, outer } = timedOutPage()
    const row = new Script()
    page.history.keys.push(row.key)
    const { call } = row.loads('b', 0, value(10))
    for (let fromMs = 400; fromMs < 900; fromMs += 60)
      row.key.calls.push({ ...call, client: 'a', outer, fromMs, toMs: fromMs + hitMs })
    expect(page.verdict.includes('timed out')).toBe(hitMs > 50)
  })

  it('is excused by a long wait at any depth', () => {
    const { page, outer } = timedOutPage()
    const { call } = addRow(page, outer, 390, 400)
    addRow(page, call, 400, 840).row.sees('a', 0.1, 450, 800)
    expect(page.verdict).toBe('')
  })

  it('is excused by waits in series, but parallel waits count once and waits after the timeout do not count', () => {
    const { page, outer } = timedOutPage()
    const waits = (fromMs: number): void =>
      addRow(page, outer, fromMs, fromMs + 200).row.sees('a', 0.1, fromMs, fromMs + 200)
    for (const fromMs of [400, 410, 990]) waits(fromMs)
    expect(page.verdict).toContain('its nested calls waited at most 220 ms')
    waits(700)
    expect(page.verdict).toBe('')
  })

  it.each([true, false])(
    'is excused by the write of a shared load only if that has a lease (%s)',
    (hasLease) => {
      const { page, outer } = timedOutPage()
      const row = new Script()
      page.history.keys.push(row.key)
      const { call } = row.loads('a', 100, value(10), { waitMs: 310, hasLease })
      row.key.calls.push({ ...call, outer, fromMs: 400, toMs: 750 })
      expect(page.verdict.replace(/.*waited | for other.*/g, '')).toBe(hasLease ? '' : 'at most 70 ms')
    },
  )
})

describe('the number of loaders', () => {
  it.each<[string, (script: Script) => void]>([
    ['a slow cluster', (script) => script.isSlow(0, 100)],
    ['a change of the row', (script) => script.changes(10, 15)],
  ])('a cold key has one loader, except after %s', (_, disturb) => {
    const script = new Script()
    script.loads('a', 0, value(300), { hasLease: false })
    script.loads('b', 1, value(300), { hasLease: false, waitMs: 20 })
    expect(script.verdict).toContain('was running')
    disturb(script)
    expect(script.verdict).toBe('')
  })

  it('calls that have seen a load end without a value may load together, but a new call waits for a lease', () => {
    const script = new Script()
    script.loads('a', 0, nothing(300))
    script.loads('b', 100, nothing(300), { waitMs: 220 })
    script.loads('c', 110, nothing(300), { waitMs: 220, hasLease: false })
    expect(script.verdict).toBe('')
    script.loads('a', 400, nothing(300), { hasLease: false })
    expect(script.verdict).toContain("b's load with a lease [320, 620] was running")
  })

  it('no loader runs while a value is stored', () => {
    const script = new Script({ ttlMs: 2_000 })
    script.loads('a', 0, value(10))
    script.loads('b', 2_500, value(10))
    expect(script.verdict).toBe('')
    script.loads('c', 3_000, value(10))
    expect(script.verdict).toContain('should have stored its value')
  })

  it.each([
    [500, 'should have stored its value'],
    [1_100, ''],
  ])(
    'a load that outlasts its timeout must fill the cache only under steady calls (next call at %i)',
    (nextMs, verdict) => {
      const script = new Script()
      script.loads('a', 0, value(1_300))
      script.timesOut('a', nextMs, value(1_300))
      script.loads('b', 1_600, value(1_300))
      expect(script.verdict.replace(/.*\] /, '')).toBe(verdict)
    },
  )

  it('a call runs its loader at most once', () => {
    const script = new Script()
    const load = script.loads('a', 0, nothing(10))
    script.key.loads.push({ ...load, fromMs: 15 })
    expect(script.verdict).toContain('for the second time')
  })

  it('a client runs at most ten loads of a key without a lease', () => {
    const script = new Script()
    script.isSlow(0, 900)
    for (let at = 0; at < 10; at += 1) script.loads('a', at, value(400), { hasLease: false })
    script.loads('b', 10, value(400), { hasLease: false })
    expect(script.verdict).toBe('')
    script.loads('a', 11, value(400), { hasLease: false })
    expect(script.verdict).toContain('beside 10 other loads')
  })
})

describe('results', () => {
  it('a call gets no value from before a change that was complete when the call began', () => {
    const script = new Script()
    const load = script.loads('a', 0, value(10))
    script.changes(100, 110)
    script.hits('b', 105, load)
    expect(script.verdict).toBe('')
    script.hits('b', 111, load)
    expect(script.verdict).toContain('returned revision 0, although the change to revision 1 was complete')
  })

  it.each([nothing(100), error(100)])(
    'a call does not share the $ends of a load that began before it',
    (loader) => {
      const script = new Script()
      const { call } = script.loads('a', 0, loader)
      script.key.calls.push({ ...call, fromMs: 2 })
      expect(script.verdict).toBe('')
      script.key.calls.push({ ...call, fromMs: 50 })
      expect(script.verdict).toMatch(/^a's getOrSet of k \[50, 105\]/)
    },
  )

  describe('with staleIfError', () => {
    const expired = (): [Script, LoaderRun] => {
      const script = new Script({ ttlMs: 100, hasStaleIfError: true })
      return [script, script.loads('a', 0, value(10))]
    }

    it('an expired value is served only after a failure', () => {
      const [script, old] = expired()
      script.loads('b', 1_000, error(50)).call.outcome = { type: 'value', load: old }
      expect(script.verdict).toBe('')
      script.hits('b', 2_000, old)
      expect(script.verdict).toContain('although no load failed or timed out')
    })

    it('a value that was deleted before the loader failed is not served', () => {
      const [script, old] = expired()
      script.loads('b', 1_000, error(50)).call.outcome = { type: 'value', load: old }
      script.changes(1_010, 1_020)
      expect(script.verdict).toContain('the change to revision 1 was complete')
    })

    it('a failing loader gives its error only if the old value may be gone', () => {
      const [script] = expired()
      script.loads('b', 1_000, error(50))
      expect(script.verdict).toContain('got an error instead of the value')
      script.changes(1_010, 1_020)
      expect(script.verdict).toBe('')
    })
  })
})
