// The bootstrap node's record of the cluster that it is about to form. The record is durable before the cluster exists, so that the
// bootstrap can resume after a crash.
import { BadFrameError, FIRST_LEVEL } from '@quorate/protocol'
import type { Storage } from '@quorate/storage'
import { Packr } from 'msgpackr'
import type { BootstrapRecord } from '../control/members/controller.ts'
import { encodeNodeFields, parseNodeFields } from '@quorate/cluster'

/** Name of the file in the data directory. */
const BOOTSTRAP_FILE = 'founding'
const packr = new Packr({ useRecords: false, structuredClone: false })

export async function writeBootstrapRecord(storage: Storage, record: BootstrapRecord): Promise<void> {
  const { clusterId, nodes, shards, replicas, bytesMax, level } = record
  const fields = [1, clusterId, nodes.map(encodeNodeFields), shards, replicas, bytesMax, level]
  await storage.writeFile(BOOTSTRAP_FILE, packr.pack(fields))
}

/** Returns null if this node did not bootstrap a cluster. Throws a `BadFrameError` if the record is damaged. */
export function readBootstrapRecord(storage: Storage): BootstrapRecord | null {
  const bytes = storage.readFile(BOOTSTRAP_FILE)
  if (bytes === null) return null
  const decoded: unknown = packr.unpack(bytes)
  if (!Array.isArray(decoded))
    throw new BadFrameError('the file "founding" in the data directory is damaged: expected an array')
  const [format, clusterId, nodes, shards, replicas, bytesMax = 0, level = FIRST_LEVEL] = decoded as unknown[]
  if (
    format !== 1 ||
    typeof clusterId !== 'string' ||
    !Array.isArray(nodes) ||
    typeof shards !== 'number' ||
    typeof replicas !== 'number' ||
    typeof bytesMax !== 'number' ||
    typeof level !== 'number'
  )
    throw new BadFrameError('the file "founding" in the data directory has an unsupported format')
  return { clusterId, nodes: nodes.map(parseNodeFields), shards, replicas, bytesMax, level }
}
