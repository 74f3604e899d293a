// Session grants have the same layout in both directions: `type u8 | grants u16`, then for each grant `group u32 | version nat | seal`. The
// seal is 16 bytes long.
import { ByteReader } from '../bytes/byte-reader.ts'
import { ByteWriter } from '../bytes/byte-writer.ts'
import type { SessionGrant } from './client-frame.ts'
import { checkedFrame } from '../frame/length.ts'

const GRANT_BYTES = 28
/** The maximum number of grants per frame. A client with more grants sends several frames. */
export const GRANTS_MAX = 1_000

export function encodeGrants(type: number, grants: readonly SessionGrant[]): Uint8Array {
  const writer = new ByteWriter(3 + grants.length * GRANT_BYTES)
  writer.u8(type, 'frame type')
  writer.u16(grants.length, 'grants')
  for (const { session, seal } of grants) {
    writer.u32(session.group, 'group')
    writer.natural(session.version, 'version')
    writer.identity(seal, 'seal')
  }
  return checkedFrame(writer.finish())
}

export function decodeGrants(bytes: Uint8Array): SessionGrant[] {
  const reader = new ByteReader(bytes, 1)
  const count = reader.u16()
  if (count > GRANTS_MAX) reader.fail('too many grants')
  const grants = Array.from({ length: count }, () => ({
    session: { group: reader.u32(), version: reader.natural() },
    seal: reader.identity(),
  }))
  reader.end()
  return grants
}
