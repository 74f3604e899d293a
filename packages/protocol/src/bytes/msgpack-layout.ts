// Describes the fields of MessagePack frames. A frame's encoder and its decoder follow from the same description, so they cannot disagree.
import assert from 'node:assert/strict'
import { BadFrameError } from './bad-frame-error.ts'
import type { PackableValue } from './msgpack-frame.ts'
import { isLogPosition, isNatural, U32_MAX } from './numbers.ts'
import { isIdentity } from './text.ts'

/** How a value travels in a MessagePack frame. `Value` is both taken and returned, so a layout that omits a field does not compile. */
export interface Layout<Value> {
  /** Does not check ranges. */
  readonly pack: (value: Value) => PackableValue
  /** Validates untrusted input, and throws only BadFrameError. `field` names the value in that error. */
  readonly unpack: (packed: unknown, field: string) => Value
  /** Set by `rest`. */
  readonly isRest?: true
}

/** The member of a union that has this `type`. Unlike `Extract`, it also finds a member that has several types. */
export type Member<Union, Type> = Union extends { readonly type: infer Types }
  ? Type extends Types
    ? Union
    : never
  : never

/** The layout of a union's member, without its `type`. */
export type MemberLayout<Union, Type> = Layout<Omit<Member<Union, Type>, 'type'>>

type Layouts<Values> = { readonly [Name in keyof Values]: Layout<Values[Name]> }

export function refuse(what: string, field: string): never {
  throw new BadFrameError(`${what} (field ${field})`)
}

/** Describes a value that MessagePack carries as it is. */
function plain<Value extends PackableValue>(
  isValid: (packed: unknown) => boolean,
  what: string,
): Layout<Value> {
  return {
    pack: (value) => value,
    unpack: (packed, field) => (isValid(packed) ? (packed as Value) : refuse(what, field)),
  }
}

export const integer = (min: number, max: number): Layout<number> => ({
  ...plain<number>((packed) => isNatural(packed) && packed >= min && packed <= max, 'integer out of range'),
  // `packFrame` cannot tell an integer that has overflowed from a log position.
  pack: (value) =>
    value > Number.MAX_SAFE_INTEGER ? assert.fail(`expected a safe integer, got ${value}`) : value,
})

export const natural: Layout<number> = integer(0, Number.MAX_SAFE_INTEGER)
export const positive: Layout<number> = integer(1, Number.MAX_SAFE_INTEGER)
export const u32: Layout<number> = integer(0, U32_MAX)
export const logPosition: Layout<number> = plain(isLogPosition, 'expected a log position')
export const flag: Layout<boolean> = plain((packed) => typeof packed === 'boolean', 'expected a boolean')
export const identity: Layout<string> = plain(isIdentity, 'expected 32 lower-case hex digits')
/** Unpacks to a *view* of the frame. Use `binary` for bytes that are kept. */
export const view: Layout<Uint8Array> = plain(
  (packed) => packed instanceof Uint8Array,
  'expected binary data',
)
const anyText: Layout<string> = plain((packed) => typeof packed === 'string', 'expected a string')
const anyArray: Layout<readonly PackableValue[]> = plain(Array.isArray, 'expected an array')

export const oneOf = <const Choice extends string>(choices: readonly Choice[]): Layout<Choice> =>
  plain((packed) => choices.includes(packed as Choice), 'unknown enum value')

/** Describes a string of `minBytes` to `maxBytes` in UTF-8. */
export function text(minBytes: number, maxBytes: number): Layout<string> {
  return checked(anyText, 'string length out of range', (value) => {
    const length = Buffer.byteLength(value)
    return length >= minBytes && length <= maxBytes
  })
}

/** Describes bytes that are copied out of the frame. */
export function binary(min = 0, max: number = U32_MAX): Layout<Uint8Array> {
  const sized = checked(view, 'binary length out of range', ({ length }) => length >= min && length <= max)
  return { pack: sized.pack, unpack: (packed, field) => new Uint8Array(sized.unpack(packed, field)) }
}

export const nullable = <Value>({ pack, unpack }: Layout<Value>): Layout<Value | null> => ({
  pack: (value) => (value === null ? null : pack(value)),
  unpack: (packed, field) => (packed === null ? null : unpack(packed, field)),
})

/** Adds a rule to a layout. The decoder refuses a value that breaks the rule, with the message `what`. */
export function checked<Value>(
  { pack, unpack }: Layout<Value>,
  what: string,
  isValid: (value: NoInfer<Value>) => boolean,
): Layout<Value> {
  return {
    pack,
    unpack: (packed, field) => {
      const value = unpack(packed, field)
      return isValid(value) ? value : refuse(what, field)
    },
  }
}

/** Describes a value that travels in another form. `decode` may throw BadFrameError. */
export function converted<Value, Sent>(
  { pack, unpack }: Layout<Sent>,
  encode: (value: Value) => NoInfer<Sent>,
  decode: (sent: NoInfer<Sent>) => Value,
): Layout<Value> {
  return { pack: (value) => pack(encode(value)), unpack: (packed, field) => decode(unpack(packed, field)) }
}

/** Describes an array of `min` to `max` items. */
export function list<Item>(
  { pack, unpack }: Layout<Item>,
  min = 0,
  max: number = U32_MAX,
): Layout<readonly Item[]> {
  const sized = checked(
    anyArray,
    'number of items out of range',
    ({ length }) => length >= min && length <= max,
  )
  return {
    pack: (items) => items.map((item) => pack(item)),
    unpack: (packed, field) => sized.unpack(packed, field).map((item) => unpack(item, field)),
  }
}

/** Describes a list whose items have `width` fields each, and which travels as one array of all their fields. */
export function flatList<Item>(width: number, { pack, unpack }: Layout<Item>): Layout<readonly Item[]> {
  return {
    pack: (items) => items.flatMap((item) => pack(item)),
    unpack: (packed, field) => {
      const all = anyArray.unpack(packed, field)
      const length = Math.ceil(all.length / width)
      return Array.from({ length }, (_, at) => unpack(all.slice(at * width, (at + 1) * width), field))
    },
  }
}

/** Describes an object that travels as an array. **The order of `layouts` is the order on the wire.** */
export function record<Value>(layouts: Layouts<Value>): Layout<Value> {
  const fields = Object.entries(layouts as Layouts<Record<string, unknown>>).map(([name, layout]) => ({
    name,
    layout,
  }))
  const restAt = fields.findIndex(({ layout }) => layout.isRest)
  assert.ok(
    restAt === -1 || restAt === fields.length - 1,
    'only the last field can take the rest of an array',
  )
  return {
    pack: (value) => {
      const packed = fields.map(({ name, layout }) => layout.pack((value as Record<string, unknown>)[name]))
      return restAt === -1 ? packed : packed.slice(0, restAt).concat(packed[restAt] ?? [])
    },
    unpack: (packed, field) => {
      const given = anyArray.unpack(packed, field)
      const array = restAt === -1 ? given : [...given.slice(0, restAt), given.slice(restAt)]
      if (array.length !== fields.length) refuse(`expected ${fields.length} fields`, field)
      const value: Record<string, unknown> = {}
      let at = 0
      for (const { name, layout } of fields) value[name] = layout.unpack(array[at++], name)
      return value as Value
    },
  }
}

/** Marks the last field of a record. The field's elements continue the record's array, instead of forming a nested array. */
export const rest = <Value>(layout: Layout<Value>): Layout<Value> => ({ ...layout, isRest: true })

/** Describes an array that has one layout for each position. */
export function tuple<Items extends readonly unknown[]>(...layouts: Layouts<Items>): Layout<Readonly<Items>> {
  const { pack, unpack } = record<Items>(layouts)
  return { pack, unpack: (packed, field) => Object.values(unpack(packed, field)) as unknown as Items }
}

/** Describes a union that travels as `[type, [fields]]`. */
export function variants<Union extends { readonly type: string }>(layouts: {
  readonly [Type in Union['type']]: MemberLayout<Union, Type>
}): Layout<Union> {
  const layoutOf = layouts as unknown as Record<Union['type'], Layout<object>>
  const tagged = record({ type: oneOf(Object.keys(layouts) as Union['type'][]), fields: anyArray })
  return {
    pack: (value) => [value.type, layoutOf[value.type as Union['type']].pack(value)],
    unpack: (packed, field) => {
      const { type, fields } = tagged.unpack(packed, field)
      return { type, ...layoutOf[type].unpack(fields, type) } as Union
    },
  }
}
