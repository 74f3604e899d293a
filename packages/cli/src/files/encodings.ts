// The encodings of files, and where Node's decoders depart from the WHATWG Encoding Standard, which defines their names.

/** Names that Windows, Python and MySQL use, and that the standard lacks. */
const aliases: Readonly<Record<string, string>> = {
  cp874: 'windows-874',
  cp932: 'shift_jis',
  cp936: 'gbk',
  cp949: 'euc-kr',
  cp950: 'big5',
  utf8mb4: 'utf-8',
}

/** Returns the standard's name of an encoding. @throws RangeError if Node has no decoder for it. */
export const encodingNamed = (name: string): string =>
  new TextDecoder(aliases[name.toLowerCase()] ?? name).encoding

interface PartialDecoder {
  /** Matches what Node makes of the bytes that it does not know. It reports no error for them. */
  readonly garbled: RegExp
  /** The name of the whole encoding for `iconv`. */
  readonly iconv: string
}

const C1_CONTROLS = /[\x80-\x9f]/
const C1_OR_PRIVATE = /[\x80-\x9f\ue000-\uf8ff]/
// oxlint-disable-next-line no-control-regex -- IBM's tables exchange these three control characters.
const EXCHANGED_CONTROLS = /[\x1a\x1c\x7f]/

const partialDecoders: Readonly<Record<string, PartialDecoder>> = {
  // Node lacks 8,822 of the 11,172 syllables that Korean Windows has.
  'euc-kr': { garbled: C1_CONTROLS, iconv: 'CP949' },
  'euc-jp': { garbled: C1_CONTROLS, iconv: 'EUC-JP' },
  // Node lacks the characters of Hong Kong.
  big5: { garbled: C1_OR_PRIVATE, iconv: 'BIG5-HKSCS' },
  'windows-874': { garbled: /[\ue000-\uf8ff]/, iconv: 'CP874' },
  shift_jis: { garbled: EXCHANGED_CONTROLS, iconv: 'CP932' },
  ibm866: { garbled: EXCHANGED_CONTROLS, iconv: 'CP866' },
}

/** Returns the name for `iconv` of an encoding that Node decodes only in part. */
export const iconvNameOf = (encoding: string): string | undefined => partialDecoders[encoding]?.iconv

/** Returns a function that decodes the next chunk of a file, or ends it. That function throws instead of returning a wrong character. */
export function decoderOf(encoding: string): (chunk?: Uint8Array) => string {
  // The standard decodes GBK as its superset. Node's own GBK lacks the euro sign and a hundred other characters.
  const decoder = new TextDecoder(encoding === 'gbk' ? 'gb18030' : encoding, { fatal: true })
  const garbled = partialDecoders[encoding]?.garbled
  return (chunk) => {
    // Besides, without `stream` some versions of Node read windows-1252 as Latin-1, which has no €.
    const text = decoder.decode(chunk, { stream: chunk !== undefined })
    if (garbled?.test(text)) throw new RangeError(`Node cannot decode this character of ${encoding}`)
    return text
  }
}
