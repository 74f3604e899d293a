// The storage interface for a tree's pages, except the root.
import { heightOf, ItemCursor, UNREADABLE_PAGE } from '../../formats/page.ts'

export interface PageStore {
  /** The size above which a page is split. A tree can be read and changed whatever size it was written with. */
  readonly pageBytes: number
  /** If true, a missing page makes the tree ask for its siblings too. */
  readonly readsAhead?: boolean
  /** Returns null for a page that is lost, or not yet fetched from disk. */
  read(number: number): Buffer | null
  /** Stores a new page, and returns its number. */
  add(page: Buffer): number
  /** Replaces a page that was read or added. Null deletes the page. */
  write(number: number, page: Buffer | null): void
  /** Counts work, in estimated microseconds. May throw to end the command. */
  charge(work: number): void
  /** Counts items that are about to be decoded. May throw to end the command. */
  reserveMembers?(count: number): void
}

const SIBLINGS_WORK = 3

export function readChild(store: PageStore, parent: Buffer, number: number): Buffer {
  const page = childOrNull(store, parent, number)
  if (page === null) throw UNREADABLE_PAGE
  return page
}

/** Reads a child of `parent`, or returns null if it is unreadable. The check of the height also rules out cycles in a damaged tree. */
export function childOrNull(store: PageStore, parent: Buffer, number: number): Buffer | null {
  const page = store.read(number)
  if (page === null && store.readsAhead === true) {
    store.charge(SIBLINGS_WORK)
    for (const sibling = new ItemCursor(parent); sibling.next();) store.read(sibling.child)
  }
  return page?.[0] === heightOf(parent) - 1 ? page : null
}

/**
 * Works like `inputs.map(read)`, but tries every input before it fails for a missing page. The leader then fetches all missing pages from
 * disk together, instead of running the command again for each page.
 */
export function readAll<Input, Output>(inputs: readonly Input[], read: (input: Input) => Output): Output[] {
  const outputs: Output[] = []
  for (const input of inputs) {
    try {
      outputs.push(read(input))
    } catch (error) {
      if (error !== UNREADABLE_PAGE) throw error
    }
  }
  if (outputs.length < inputs.length) throw UNREADABLE_PAGE
  return outputs
}
