// Records a CPU profile of the current process. It covers only the measured interval, not start-up or warm-up.
import type { Profiler } from 'node:inspector'
import { Session } from 'node:inspector/promises'

export const PROFILE_EXTENSION = '.cpuprofile'

const INTERVAL_US = 500
const session = new Session()

export async function beginProfile(): Promise<void> {
  session.connect()
  await session.post('Profiler.enable')
  await session.post('Profiler.setSamplingInterval', { interval: INTERVAL_US })
  await session.post('Profiler.start')
}

export async function endProfile(): Promise<Profiler.Profile> {
  const { profile } = await session.post('Profiler.stop')
  session.disconnect()
  return profile
}
