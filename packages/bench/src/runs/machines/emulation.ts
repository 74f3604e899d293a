// Builds emulation/emulated-core.c, and sets the clock of the processes that preload it. This process keeps the real clock.
import { closeSync, openSync, writeFileSync, writeSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'
import { mustRun, UnsupportedEnvironmentError } from '@quorate/harness'

const source = path.resolve(import.meta.dirname, '../../../emulation/emulated-core.c')
/** The layout of `shared` in the library. */
const PERIODS = 256
const PERIOD_BYTES = 40
const NS_PER_MS = 1e6

export class Emulation {
  /** The environment of a process that has the emulated clock, and runs at the full speed of a real core. */
  readonly clientEnvironment: Readonly<Record<string, string>>
  /** The environment of a process that also has an emulated core. */
  readonly serverEnvironment: Readonly<Record<string, string>>
  readonly #clockFile: string
  readonly #syncMs: number
  #period = { index: 0, realNs: 0, emulatedNs: 0, factor: 1 }

  constructor(directory: string, syncMs: number) {
    if (process.platform !== 'linux') throw new UnsupportedEnvironmentError('emulated cores need Linux')
    const library = path.resolve(directory, 'emulated-core.so')
    mustRun('emulated cores need a C compiler and glibc', 'cc', [
      '-O2',
      '-shared',
      '-fPIC',
      '-o',
      library,
      source,
    ])
    this.#clockFile = path.resolve(directory, 'clock')
    this.#syncMs = syncMs
    // A sync through io_uring would bypass the library.
    this.clientEnvironment = { LD_PRELOAD: library, EMULATED_CLOCK: this.#clockFile, UV_USE_IO_URING: '0' }
    this.serverEnvironment = { ...this.clientEnvironment, EMULATED_CORE: '1' }
    writeFileSync(this.#clockFile, new Uint8Array(PERIODS * PERIOD_BYTES + 1))
    this.unthrottle()
  }

  /** The real seconds that an emulated second takes. */
  get factor(): number {
    return this.#period.factor
  }

  nowMs(): number {
    return this.#emulatedNsAt(Number(process.hrtime.bigint())) / NS_PER_MS
  }

  /** Slows the clocks, and the servers' cores and disks with them. */
  throttle(factor: number): void {
    this.#beginPeriod(factor, true)
  }

  /** Lets the servers run as fast as they can. A factor below 1 speeds the clocks up. */
  unthrottle(factor: number = 1): void {
    this.#beginPeriod(factor, false)
  }

  #emulatedNsAt(realNs: number): number {
    return this.#period.emulatedNs + (realNs - this.#period.realNs) / this.factor
  }

  #beginPeriod(factor: number, isThrottled: boolean): void {
    const file = openSync(this.#clockFile, 'r+')
    const index = (this.#period.index + 1) % PERIODS
    const realNs = Number(process.hrtime.bigint())
    const emulatedNs = this.#emulatedNsAt(realNs)
    const fields = Float64Array.of(realNs, emulatedNs, factor, Number(isThrottled), this.#syncMs * NS_PER_MS)
    writeSync(file, fields, 0, PERIOD_BYTES, index * PERIOD_BYTES)
    writeSync(file, Uint8Array.of(index), 0, 1, PERIODS * PERIOD_BYTES)
    closeSync(file)
    this.#period = { index, realNs, emulatedNs, factor }
  }
}
