// The preloaded library of `run more-machines`, in a real process. The bounds are lower bounds, so that a busy machine cannot break them.
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import path from 'node:path'
import { checkout, makeWorkDirectory, removeWorkDirectory } from '@quorate/harness'
import { expect, it, onTestFinished } from 'vitest'
import { Emulation } from '../../../src/runs/machines/emulation.ts'

const FACTOR = 8
const SYNC_MS = 20

/** /proc/uptime has the real time, in steps of 10 ms. */
const server = `
  import fs from 'node:fs'
  import { setTimeout as sleep } from 'node:timers/promises'
  import './bench/src/main-idle-machine.ts'
  import { createRealCpuLoad } from './runtime/src/real/cpu-load.ts'
  const load = createRealCpuLoad()
  const firstNumber = (file) => parseFloat(fs.readFileSync(file, 'utf8'))
  const cpuMs = () => firstNumber('/proc/self/schedstat') / 1e6
  const clocks = () => ({ realMs: firstNumber('/proc/uptime') * 1000, emulatedMs: performance.now(), busyMs: load.busyMs() })
  async function timed(action) {
    fs.writeSync(1, ' ')
    const before = clocks()
    await action()
    fs.writeSync(1, ' ')
    return Object.fromEntries(Object.entries(clocks()).map(([name, ms]) => [name, ms - before[name]]))
  }
  const timer = await timed(() => sleep(100))
  const work = await timed(() => { for (const endMs = cpuMs() + 100; cpuMs() < endMs; ); })
  const sync = await timed(() => fs.fdatasyncSync(1))
  // The machine's load is sampled only now and then.
  performance.now = () => 60_000
  console.log(JSON.stringify({ timer, work, sync, freeCpus: load.freeCpus() }))
`

it('a server has a slow clock, core and disk, on a machine that looks idle', ({ skip }) => {
  skip(!existsSync('/usr/include/gnu-versions.h') && process.env['CI'] !== 'true', 'needs gcc and libc6-dev')
  const directory = makeWorkDirectory('emulation')
  onTestFinished(() => removeWorkDirectory(directory))
  const emulation = new Emulation(directory, SYNC_MS)
  emulation.throttle(FACTOR)
  const printed = execFileSync(process.execPath, ['--input-type=module', '--eval', server], {
    cwd: path.join(checkout, 'packages'),
    env: emulation.serverEnvironment,
    encoding: 'utf8',
  })
  const { timer, work, sync, freeCpus } = JSON.parse(printed)
  expect(timer.realMs).toBeGreaterThan(80 * FACTOR)
  expect(work.realMs).toBeGreaterThan(80 * FACTOR)
  expect(work.realMs / work.emulatedMs).toBeGreaterThan(FACTOR / 2)
  expect(work.busyMs).toBeGreaterThan(80)
  expect(sync.emulatedMs).toBeGreaterThanOrEqual(SYNC_MS)
  expect(freeCpus).toBeGreaterThanOrEqual(availableParallelism())
})
