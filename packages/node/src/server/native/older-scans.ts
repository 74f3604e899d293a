// Fits scans to the features that a client has announced. A client closes the connection if a page holds something that it cannot decode.
import {
  type Answer,
  FEATURE_LONG_KEYS,
  FEATURE_PINNED_IN_PAGES,
  isLongKey,
  limits,
  type ScanCursor,
  type ScanSection,
} from '@quorate/protocol'

/**
 * Returns the scan that the shard runs for a client with these features. `pageFor` cuts a cursor at a long key to the longest short key.
 * All other keys that begin with this one are long, so the scan resumes after them. Otherwise it could return to the same page for ever.
 */
export function scanFor(features: number, scan: ScanSection): ScanSection {
  if ((features & FEATURE_LONG_KEYS) !== 0 || scan.after.length !== limits.shortKeyBytes) return scan
  const after = new Uint8Array(limits.storedKeyBytes).fill(0xff)
  after.set(scan.after)
  return { ...scan, after }
}

/** Returns the answer to a scan in a form that a client with these features can decode. */
export function pageFor(features: number, answer: Answer): Answer {
  const decodable = (features & FEATURE_LONG_KEYS) === 0 ? withoutLongKeys(answer) : answer
  return (features & FEATURE_PINNED_IN_PAGES) === 0 ? withoutPinned(decodable) : decodable
}

function withoutLongKeys(answer: Answer): Answer {
  if (answer.type !== 'applied') return answer
  const { result } = answer
  if (result.type === 'page')
    return {
      ...answer,
      result: { ...result, entries: result.entries.filter(isShort), next: cut(result.next) },
    }
  if (result.type === 'keys')
    return { ...answer, result: { ...result, keys: result.keys.filter(isShort), next: cut(result.next) } }
  return answer
}

const isShort = ({ key }: { readonly key: Uint8Array }): boolean => !isLongKey(key)

const cut = (next: ScanCursor | null): ScanCursor | null =>
  next && { slot: next.slot, after: next.after.subarray(0, limits.shortKeyBytes) }

/** The client would misread the flag as a part of the key's length. */
function withoutPinned(answer: Answer): Answer {
  if (answer.type !== 'applied' || answer.result.type !== 'page') return answer
  const entries = answer.result.entries.map(({ key, version, value, expiresAt }) => {
    return { key, version, value, expiresAt }
  })
  return { ...answer, result: { ...answer.result, entries } }
}
