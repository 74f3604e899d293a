// Counts the calls and the allocated bytes of each function in the current process, with V8's precise coverage and its heap sampler.
import type { HeapProfiler, Profiler } from 'node:inspector'
import { Session } from 'node:inspector/promises'

/** The mean distance between samples of the heap. At 50 KB for an operation, 100 operations give 10,000 samples. */
const SAMPLE_BYTES = 512

export interface FunctionCount {
  /** The URL of the function's module. It is empty for work that no JavaScript function caused. */
  readonly url: string
  readonly name: string
  readonly calls: number
  readonly bytes: number
}

const session = new Session()

/**
 * Must be called before the measured code first runs, because V8 may miss the calls of a function that it has already compiled. From then
 * on V8 optimises nothing, so the counts do not depend on how warm the process is.
 */
export async function enableCounting(): Promise<void> {
  session.connect()
  await session.post('Profiler.enable')
  await session.post('Profiler.startPreciseCoverage', { callCount: true })
}

export async function beginCount(): Promise<void> {
  // Taking the coverage resets its counters.
  await session.post('Profiler.takePreciseCoverage')
  // By default the sampler forgets the objects that have been collected.
  const sampling = {
    samplingInterval: SAMPLE_BYTES,
    includeObjectsCollectedByMajorGC: true,
    includeObjectsCollectedByMinorGC: true,
  }
  await session.post('HeapProfiler.startSampling', sampling)
}

/** Returns the counts since `beginCount`. A function may appear several times, and its counts then add up. */
export async function endCount(): Promise<FunctionCount[]> {
  const { profile } = await session.post('HeapProfiler.stopSampling')
  const { result } = await session.post('Profiler.takePreciseCoverage')
  return [...result.flatMap(callsIn), ...allocationsBelow(profile.head)]
}

function callsIn({ url, functions }: Profiler.ScriptCoverage): FunctionCount[] {
  return functions
    .map(({ functionName, ranges }) => ({ url, name: functionName, calls: ranges[0]?.count ?? 0, bytes: 0 }))
    .filter(({ calls }) => calls > 0)
}

/** The bytes of a built-in function, such as `Array.prototype.map`, count for the JavaScript function that called it. */
export function allocationsBelow(
  { callFrame, selfSize, children }: HeapProfiler.SamplingHeapProfileNode,
  caller: Pick<FunctionCount, 'url' | 'name'> = { url: '', name: '' },
): FunctionCount[] {
  const owner = callFrame.url === '' ? caller : { url: callFrame.url, name: callFrame.functionName }
  const below = children.flatMap((child) => allocationsBelow(child, owner))
  return selfSize === 0 ? below : [{ ...owner, calls: 0, bytes: selfSize }, ...below]
}
