// The versions of the wire protocol that this code speaks, with clients and peers alike.
import { BadFrameError } from '../bytes/bad-frame-error.ts'
import { isNatural } from '../bytes/numbers.ts'
import { unpackFrame } from '../bytes/msgpack-frame.ts'
import { clientFrameTypes, peerFrameTypes } from './types.ts'

/**
 * The newest version that this code speaks. A release that adds to the wire format raises it by one, and uses the addition only on a
 * connection that has negotiated that version (decision 118).
 */
export const PROTOCOL_VERSION = 4
/** From this version on, a client may send sections of version 3, and the answer to its `del` has the header of a tagged value. */
export const PROTOCOL_VISIBILITY = 4
/** From this version on, a client may send sections of version 2 and the class of a large value, and its copies of a shard have classes. */
export const PROTOCOL_ENTRY_CLASSES = 3
/** From this version on, a node also sends keepalives while a client's frame is arriving. */
export const PROTOCOL_UPLOAD_KEEPALIVES = 2
export const PROTOCOL_VERSION_MIN = 1
export const PROTOCOL_VERSION_MAX: number = PROTOCOL_VERSION

// The bits of `features` between a client and a node, which describe the variants of version 1. No bit is added to them.
// `npm run fix` copies their comments to packages/protocol/README.md.

/**
 * The node serves lease reads and stale reads. Without the bit, send a plain read.
 * @sender node
 */
export const FEATURE_RELAXED_READS = 1
/**
 * The node serves scans.
 * @sender node
 */
export const FEATURE_SCANS = 2
/**
 * The node accepts `operate`.
 * @sender node
 */
export const FEATURE_CLUSTER_PLAN = 16
/**
 * The node accepts commands marked `settles`; the client reads `hints`.
 * @sender both
 */
export const FEATURE_SLOT_MOVES = 32
/**
 * The client reads version 4 of the shard map.
 * @sender client
 */
export const FEATURE_PACKED_MAPS = 256
/**
 * The node accepts `claims`.
 * @sender node
 */
export const FEATURE_TOKENS = 512
/**
 * The node accepts `transact`.
 * @sender node
 */
export const FEATURE_TRANSACTIONS = 1_024
/**
 * The node accepts `copy`.
 * @sender node
 */
export const FEATURE_COPIES = 32_768
/**
 * The node accepts near reads, `renew`, `invalidationAck` and `release`.
 * @sender node
 */
export const FEATURE_NEAR_CACHES = 65_536
/**
 * The node accepts `watch` and `unwatch`.
 * @sender node
 */
export const FEATURE_WATCHES = 131_072
/**
 * The node accepts `locks`.
 * @sender node
 */
export const FEATURE_LOCKS = 262_144
/**
 * The node flags entries with `evict: false` in scan pages; the client reads that flag.
 * @sender both
 */
export const FEATURE_PINNED_IN_PAGES = 524_288
/**
 * The client reads a reason after the code `OVERLOADED`.
 * @sender client
 */
export const FEATURE_OVERLOAD_REASONS = 1_048_576
/**
 * The node accepts `program` requests.
 * @sender node
 */
export const FEATURE_PROGRAMS = 2_097_152
/**
 * The node accepts `nearReads` at the end of a `requests` frame.
 * @sender node
 */
export const FEATURE_NEAR_READ_COUNTS = 4_194_304
/**
 * The client reads the answers 36 and 37, which say that a command found a placeholder.
 * @sender client
 */
export const FEATURE_PLACEHOLDER_ANSWERS = 8_388_608
/**
 * The node accepts `readCorrection`.
 * @sender node
 */
export const FEATURE_READ_CORRECTIONS = 16_777_216
/**
 * The node serves key scans and key counts.
 * @sender node
 */
export const FEATURE_KEY_SCANS = 33_554_432
/**
 * The node accepts large programs, whose bodies and replies travel in `fragment` frames.
 * @sender node
 */
export const FEATURE_LARGE_PROGRAMS = 67_108_864
/**
 * The node serves header reads.
 * @sender node
 */
export const FEATURE_HEADER_READS = 134_217_728
/**
 * The sender decodes keys of over 1,024 bytes. Without the bit, a client's scans and watches omit them, and its copies fail.
 * @sender both
 */
export const FEATURE_LONG_KEYS = 268_435_456
/**
 * The node accepts `keysOnly` in a watch, and `reportsVersions` in a program.
 * @sender node
 */
export const FEATURE_CLIENT_TRACKING = 536_870_912

// The features below share bit 30, which is the last that bitwise operators keep positive.

/**
 * The node accepts `remainingMs` in reads, scans and read-only programs.
 * @sender node
 */
export const FEATURE_READ_DEADLINES = 1_073_741_824
/**
 * The node accepts `nodeLink`, and then reports the work of programs and key scans in the answer 41.
 * @sender node
 */
export const FEATURE_NODE_LINKS = 1_073_741_824
/**
 * The node accepts a pattern in key scans.
 * @sender node
 */
export const FEATURE_SCAN_PATTERNS = 1_073_741_824

/** The bits that a node of this version announces to its clients. */
export const NODE_FEATURES: number =
  FEATURE_RELAXED_READS |
  FEATURE_SCANS |
  FEATURE_KEY_SCANS |
  FEATURE_SCAN_PATTERNS |
  FEATURE_CLUSTER_PLAN |
  FEATURE_SLOT_MOVES |
  FEATURE_TOKENS |
  FEATURE_TRANSACTIONS |
  FEATURE_COPIES |
  FEATURE_NEAR_CACHES |
  FEATURE_NEAR_READ_COUNTS |
  FEATURE_READ_CORRECTIONS |
  FEATURE_WATCHES |
  FEATURE_LOCKS |
  FEATURE_PINNED_IN_PAGES |
  FEATURE_PROGRAMS |
  FEATURE_LARGE_PROGRAMS |
  FEATURE_HEADER_READS |
  FEATURE_CLIENT_TRACKING |
  FEATURE_READ_DEADLINES |
  FEATURE_NODE_LINKS |
  FEATURE_LONG_KEYS

/**
 * Returns the newest version that both sides support, given the other side's range. Returns null if there is none, and the caller then
 * refuses with `PROTOCOL_VERSION`.
 */
export function negotiateProtocol(protocolMin: number, protocolMax: number): number | null {
  const version = Math.min(protocolMax, PROTOCOL_VERSION_MAX)
  return version >= Math.max(protocolMin, PROTOCOL_VERSION_MIN) ? version : null
}

/**
 * Returns true for a client or peer hello that offers only unsupported versions. The first two fields of a hello are the same in every
 * version, so the sender can get `PROTOCOL_VERSION` instead of `BAD_FRAME` even if the rest is unreadable.
 */
export function isIncompatibleHello(bytes: Uint8Array): boolean {
  if (bytes[0] !== clientFrameTypes.hello && bytes[0] !== peerFrameTypes.hello) return false
  let fields: unknown
  try {
    fields = unpackFrame(bytes)
  } catch (error) {
    if (error instanceof BadFrameError) return false
    throw error
  }
  const [protocolMin, protocolMax] = Array.isArray(fields) ? (fields as unknown[]) : []
  if (!isNatural(protocolMin) || !isNatural(protocolMax) || protocolMin > protocolMax) return false
  return negotiateProtocol(protocolMin, protocolMax) === null
}
