// A small collection has so few page numbers that its pages can be found without reading its tree.
import { bufferOf, isCollectionHead, ownerKey, pageKey, type Value } from '@quorate/protocol'
import { decodeHead, type PageSummary } from '../formats/head.ts'
import { UNREADABLE_PAGE } from '../formats/page.ts'

const PAGE_NUMBERS_MAX = 16

/** Returns the numbers that a small collection's pages and overflow rows can have. The list is empty for any other collection. */
export const pageNumbersOf = ({ bytes, nextNumber }: PageSummary): number[] =>
  bytes === 0 || nextNumber > PAGE_NUMBERS_MAX
    ? []
    : Array.from({ length: nextNumber }, (_, number) => number)

/** Returns the keys of the pages and the owner record, and the pages' size. Returns null unless the value is a small collection's head. */
export function rowsOfSmallCollection(
  slot: number,
  value: Value,
): { keys: Uint8Array[]; bytes: number } | null {
  if (value.type !== 'bytes' || !isCollectionHead(value.bytes)) return null
  try {
    const { pages } = decodeHead(bufferOf(value.bytes))
    const keys = pageNumbersOf(pages).map((number) => pageKey(slot, pages.id, number))
    return keys.length === 0 ? null : { keys: [ownerKey(slot, pages.id), ...keys], bytes: pages.bytes }
  } catch (error) {
    // The command that uses a damaged head reports it.
    if (error !== UNREADABLE_PAGE) throw error
    return null
  }
}
