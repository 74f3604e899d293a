// Reports a node's memory usage.
import type { NodeDeps } from '../lifecycle/node-deps.ts'
import type { MemoryStatus } from '../status.ts'

export function memoryStatus({ processMemory, memory, replicas }: NodeDeps): MemoryStatus {
  const shards = [...replicas.all()].flatMap(({ shard }) => shard ?? [])
  return {
    limitBytes: processMemory?.containerBytes ?? null,
    usedBytes: processMemory?.usedBytes() ?? null,
    entryBytes: shards.reduce((sum, { state }) => sum + state.cache.bytes, 0),
    entryBytesMax: memory.quotas.totalBytes,
    changedBytes: memory.bytes,
  }
}
