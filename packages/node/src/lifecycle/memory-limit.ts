// Determines how much of its container's or machine's memory a node may use.
import type { ProcessMemory } from '@quorate/runtime'
import type { NodeEvent } from '../event.ts'
import { baseBytes, type MemorySizes, memorySizes, neededBytes } from '../replication/group/memory-sizes.ts'
import { MIB } from '../base/settings.ts'

/** Throws a RangeError if there is not enough memory to cache `requested` bytes of entries. If `memory` is undefined, there is no limit. */
export function resolveMemorySizes(
  memory: ProcessMemory | undefined,
  requested?: number | 'auto',
): MemorySizes {
  const requestedBytes = requested === 'auto' ? undefined : requested
  if (requestedBytes !== undefined && !(Number.isSafeInteger(requestedBytes) && requestedBytes > 0))
    throw new RangeError(`memory must be a positive integer (bytes) or 'auto', got ${requestedBytes}`)
  if (memory === undefined) return memorySizes(Infinity, requestedBytes)
  const available = availableBytes(memory)
  const needed = baseBytes(memory.isShared) + neededBytes(requestedBytes)
  if (requestedBytes !== undefined && needed > available)
    throw new RangeError(
      `keeping ${inMebibytes(requestedBytes)} of entries in memory needs ${inMebibytes(needed)} in total, but ${memory.containerBytes === null ? 'this machine' : 'the container'} has ${inMebibytes(available)}`,
    )
  return memorySizes(available - baseBytes(memory.isShared), requested)
}

/** Returns a warning if the available memory is below a node's minimum, or null otherwise. */
export function memoryShortage(memory: ProcessMemory | undefined): NodeEvent | null {
  if (memory === undefined) return null
  const needed = baseBytes(memory.isShared) + neededBytes()
  const limitBytes = availableBytes(memory)
  return limitBytes < needed ? { code: 'memory_short', limitBytes, neededBytes: needed } : null
}

const availableBytes = ({ containerBytes, machineBytes }: ProcessMemory): number =>
  containerBytes ?? machineBytes

const inMebibytes = (bytes: number): string => `${Math.ceil(bytes / MIB)} MiB`
