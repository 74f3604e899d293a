// Skews a real machine's wall clock with libfaketime. The monotonic clock is left alone, because no kernel lets it jump.
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { fakeTime, findLibrary } from '../../shared/os/preload-library.ts'
import type { ClockSkew } from '../../shared/lab/lab.ts'
import type { Machine } from '../../shared/lab/machine.ts'
import type { FaultHandle } from '../../shared/lab/network.ts'

const NO_SKEW: ClockSkew = { rate: 1, wallOffsetMs: 0 }
/** The HTTP `Date` header has a resolution of one second, so a smaller skew cannot be detected. */
const DETECTABLE_SKEW_S_MIN = 2
const ANSWER_MS_MAX = 2_000

/** Preloads libfaketime on these machines so that `skewClock` works. Must be called before their nodes start. */
export function prepareClocks(machines: readonly Machine[]): void {
  const { status, stderr } = spawnSync('mount', ['-t', 'tmpfs', 'none', '/dev/shm'], { encoding: 'utf8' })
  if (status !== 0) throw new Error(`cannot mount /dev/shm for libfaketime: ${stderr}`)
  const library = findLibrary(fakeTime, false)
  if (library === null) throw new Error('libfaketime is not installed')
  for (const machine of machines) {
    setClock(machine, NO_SKEW)
    machine.environment.set('LD_PRELOAD', library)
    machine.environment.set('FAKETIME_TIMESTAMP_FILE', fileOf(machine))
    // libfaketime rereads the file after this many seconds.
    machine.environment.set('FAKETIME_CACHE_DURATION', '1')
    machine.environment.set('FAKETIME_DONT_FAKE_MONOTONIC', '1')
  }
}

/** Skews the machine's clock. The handle reports evidence once the node returns a wrong time over HTTP on `port`. */
export function skewClock(machine: Machine, port: string, skew: ClockSkew): FaultHandle {
  setClock(machine, skew)
  return {
    evidence: async () => {
      const aheadS = await secondsAhead(machine.address(port).listen)
      if (aheadS === null || Math.abs(aheadS) < DETECTABLE_SKEW_S_MIN) return null
      return `the node reported a time ${Math.abs(aheadS)} s ${aheadS > 0 ? 'ahead' : 'behind'}`
    },
    end: () => setClock(machine, NO_SKEW),
  }
}

const fileOf = ({ logFile }: Machine): string => `${logFile}.clock`

function setClock(machine: Machine, { rate, wallOffsetMs }: ClockSkew): void {
  // Always write a rate with the offset, because libfaketime would otherwise keep the previous rate.
  writeFileSync(fileOf(machine), `${wallOffsetMs < 0 ? '' : '+'}${wallOffsetMs / 1_000}s x${rate}\n`)
}

/**
 * Returns how far ahead the node's clock is, from the `Date` header of an HTTP response of any status. Returns null if there is no
 * response.
 */
async function secondsAhead(address: string): Promise<number | null> {
  const signal = AbortSignal.timeout(ANSWER_MS_MAX)
  const response = await fetch(`http://${address}/`, { signal }).catch(() => null)
  if (response === null) return null
  await response.body?.cancel()
  const shown = response.headers.get('date')
  if (shown === null) throw new Error(`${address} sent no Date header`)
  return Math.round((Date.parse(shown) - Date.now()) / 1_000)
}
