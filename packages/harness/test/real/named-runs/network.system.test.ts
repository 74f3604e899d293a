import { expect, test } from 'vitest'
import { runBuilt } from '../../support/run-built.ts'
import { skipIfLacking } from '../../support/skip.ts'

/** Longer than the test itself takes, as CI may have to install what it needs. */
const TIMEOUT_MS = 180_000

test(
  'each network fault has its documented effect on a real link',
  async (context) => {
    const ended = await runBuilt('main-harness', 'run', 'network')
    skipIfLacking(context, ended)
    const { code, output } = ended
    const effects = new Map(output.split('\n').map((line) => [line.split(':')[0], line]))
    const msOf = (name: string): number => Number(/: (\d+) ms/.exec(effects.get(name) ?? '')?.[1])
    expect(output).toMatch(/^nothing: \d+ ms \(no traffic affected\)$/m)
    expect(output).toMatch(/^drop: no answer \([1-9]\d* packets dropped\)$/m)
    expect(output).toMatch(/^reject: ECONN\w+ \([1-9]\d* packets reset/m)
    expect(output).toMatch(/^loss: \d+ ms \([1-9]\d* packets lost\)$/m)
    expect(output).toMatch(/^resets: ECONN\w+ \([1-9]\d* packets reset\)$/m)
    // A connection, and then data: two round trips.
    expect(msOf('delay')).toBeGreaterThanOrEqual(400)
    expect(output).toMatch(/^delay: .*round trip clients - n1 [2-9]\d\d/m)
    // 100 kB at 200 kB/s each way, one behind the other at least for the last packet.
    expect(msOf('bandwidth')).toBeGreaterThanOrEqual(500)
    expect(output).toMatch(/^healed: \d+ ms \(no traffic affected\)$/m)
    expect(code).toBe(0)
  },
  TIMEOUT_MS,
)
