// What a program in TypeScript says of the package since b404f5d9. It is compiled, with the types of today, and never run.
import type { Cache } from 'quorate'
import { createNode } from 'quorate/node'

export async function longKey(cache: Cache): Promise<boolean> {
  await cache.set(new Uint8Array(16_384), 1)
  return cache.has(new Uint8Array(16_384))
}

export function clockLead(): number | undefined {
  const { shards } = createNode({ name: 'n1', dataDirectory: 'data' }).status()
  return shards[0]?.clockLeadMs
}
