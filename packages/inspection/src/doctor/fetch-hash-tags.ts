// Finds the hash tags that fill the shards which evict early. Nodes count bytes only by slot, so the tag comes from a sample of the keys.
import { IN_ALL_STORES, QuorateError } from '@quorate/protocol'
import type { CallOptions, InspectedClient } from '../inspected-client.ts'
import type { ClusterInfo } from './finding.ts'
import { listCrowded } from './room-checks.ts'

/** The sample is small, because a scan also transfers the values. */
const SAMPLE_KEYS = 32

export async function fetchHashTags(
  info: ClusterInfo,
  cache: InspectedClient,
  call: CallOptions,
): Promise<Map<number, string>> {
  const tags = new Map<number, string>()
  for (const { slot } of listCrowded(info).flatMap(({ largeSlot }) => largeSlot ?? [])) {
    const tag = await commonestTag(slot, cache, call)
    if (tag !== undefined) tags.set(slot, tag)
  }
  return tags
}

async function commonestTag(
  slot: number,
  cache: InspectedClient,
  call: CallOptions,
): Promise<string | undefined> {
  const counts = new Map<string, number>()
  try {
    for await (const { key } of cache.scan(new Uint8Array(0), {
      ...call,
      ...IN_ALL_STORES,
      slots: [slot, slot],
      limit: SAMPLE_KEYS,
    })) {
      const tag = /^[^{]*(\{[^}]+\})/.exec(Buffer.from(key).toString())?.[1]
      if (tag !== undefined) counts.set(tag, (counts.get(tag) ?? 0) + 1)
    }
  } catch (error) {
    // For example, the token may not read these keys. The finding then names only the slot.
    if (!(error instanceof QuorateError) || call.signal.aborted) throw error
  }
  return [...counts].toSorted(([, one], [, other]) => other - one)[0]?.[0]
}
