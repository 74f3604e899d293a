/** Kinds of rows in the store, in the order in which a restore reads them. Part of the disk format. */
export const rowKind = {
  /** The single row that records the ownership of the shard's slots. */
  ownership: 1,
  /** A summary of one slot: the count, size and hash of its entries. */
  slot: 2,
  /** A client's session with its stored answers. */
  session: 3,
  /** A user's entry. */
  entry: 4,
  /** A row of the deadline index, which is sorted by (deadline, key). */
  deadline: 5,
} as const

/** The format of an entry's row is this number plus the entry's flags. All these formats have the same fields. */
export const ENTRY_FORMAT = 1

/** The row of a flush has the kind of its slot's row, so that a restore and a backup read it before the entries. */
export const FLUSH_KEY: Uint8Array = Uint8Array.of(1)

export const isFlushRow = ({ kind, key }: { readonly kind: number; readonly key: Uint8Array }): boolean =>
  kind === rowKind.slot && key.length === 1 && key[0] === FLUSH_KEY[0]
