// The replies of commands. They are independent of the protocol version; the Redis port encodes them.

/** A Buffer or string is a bulk string, and null is a nil reply. */
export type Reply =
  | Buffer
  | string
  | number
  | bigint
  | boolean
  | null
  | readonly Reply[]
  | StatusReply
  | ErrorReply
  | MapReply
  | SetReply
  | PairsReply
  | PackedReply
  | DoubleReply
  | BigNumberReply
  | VerbatimReply
  | typeof NULL_ARRAY

/** A simple string reply, such as `OK`. As in an error, each character stands for one byte. */
export class StatusReply {
  readonly kind = 'status'
  readonly text: string

  constructor(text: string) {
    this.text = text
  }
}

/** An error reply. Its text starts with a code such as `ERR` or `WRONGTYPE`. */
export class ErrorReply {
  readonly kind = 'error'
  readonly text: string

  constructor(text: string) {
    this.text = text
  }
}

/** The error for a command or subcommand that Redis supports but this server does not. */
export class UnsupportedReply extends ErrorReply {}

/** Encoded as a map in RESP3, and as a flat array in RESP2. */
export class MapReply {
  readonly entries: readonly (readonly [Reply, Reply])[]

  constructor(entries: readonly (readonly [Reply, Reply])[]) {
    this.entries = entries
  }
}

/** Encoded as a map in RESP3, and as an array of pairs in RESP2. */
export class NestedMapReply extends MapReply {
  readonly isNested = true
}

/** Encoded as a set in RESP3, and as an array in RESP2. */
export class SetReply {
  readonly members: readonly Reply[]

  constructor(members: readonly Reply[]) {
    this.members = members
  }
}

/** Encoded as an array of pairs in RESP3, and as a flat array in RESP2. */
export class PairsReply {
  readonly pairs: readonly (readonly [Reply, Reply])[]

  constructor(pairs: readonly (readonly [Reply, Reply])[]) {
    this.pairs = pairs
  }
}

/** An aggregate of strings that is already encoded for a program's reply. Only a leader holds one, and never within a script. */
export class PackedReply {
  readonly aggregate: 'array' | 'set' | 'map' | 'pairs'
  /** The number of strings. */
  readonly count: number
  /** The total length of the strings. */
  readonly contentBytes: number
  readonly parts: readonly Buffer[]

  constructor(
    aggregate: PackedReply['aggregate'],
    count: number,
    contentBytes: number,
    parts: readonly Buffer[],
  ) {
    this.aggregate = aggregate
    this.count = count
    this.contentBytes = contentBytes
    this.parts = parts
  }
}

/** A number as Redis prints it, such as `1.5` or `inf`. RESP2 shows a bulk string. */
export class DoubleReply {
  readonly printed: string

  constructor(printed: string) {
    this.printed = printed
  }
}

/** RESP2 shows a bulk string. */
export class BigNumberReply {
  readonly digits: string

  constructor(digits: string) {
    this.digits = digits
  }
}

/** Three characters for the format, a colon, and the text. RESP2 shows only the text. */
export class VerbatimReply {
  readonly formatted: Buffer

  constructor(formatted: Buffer) {
    this.formatted = formatted
  }
}

/** The null array reply (`*-1` in RESP2). */
export const NULL_ARRAY: unique symbol = Symbol('no list')

export const OK: StatusReply = new StatusReply('OK')

/** Groups a flat list of alternating keys and values into pairs. */
export function pairsOf(flat: readonly Reply[]): (readonly [Reply, Reply])[] {
  const pairs: (readonly [Reply, Reply])[] = []
  for (let at = 0; at < flat.length; at += 2) pairs.push([flat[at] ?? null, flat[at + 1] ?? null])
  return pairs
}

/** The inverse of `pairsOf`. It is several times faster than `Array.prototype.flat`. */
export function flatten(pairs: readonly (readonly [Reply, Reply])[]): Reply[] {
  const flat: Reply[] = []
  for (const pair of pairs) flat.push(pair[0], pair[1])
  return flat
}
