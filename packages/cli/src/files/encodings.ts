// File encodings, with workarounds for where Node's decoders deviate from the WHATWG Encoding Standard, which defines the encoding names.
//
// Node decodes only a part of some encodings, for example of Korean code page 949 (`euc-kr`) and of Hong Kong's `big5`. The import refuses
// a file with a character that Node would garble, and prints the `iconv` command that converts it.

/** Encoding names that Windows, Python and MySQL use but the WHATWG standard does not define. */
const aliases: Readonly<Record<string, string>> = {
  cp874: 'windows-874',
  cp932: 'shift_jis',
  cp936: 'gbk',
  cp949: 'euc-kr',
  cp950: 'big5',
  utf8mb4: 'utf-8',
}

/**
 * Returns an encoding's canonical WHATWG name.
 * @throws RangeError if Node has no decoder for it.
 */
export const encodingNamed = (name: string): string =>
  new TextDecoder(aliases[name.toLowerCase()] ?? name).encoding

interface PartialDecoder {
  /** Matches the wrong characters that Node silently produces for byte sequences that it does not support. */
  readonly garbled: RegExp
  /** The name under which `iconv` supports the complete encoding. */
  readonly iconv: string
}

const C1_CONTROLS = /[\x80-\x9f]/
const C1_OR_PRIVATE = /[\x80-\x9f\ue000-\uf8ff]/
// oxlint-disable-next-line no-control-regex -- IBM's tables exchange these three control characters.
const EXCHANGED_CONTROLS = /[\x1a\x1c\x7f]/

const partialDecoders: Readonly<Record<string, PartialDecoder>> = {
  // Node cannot decode 8,822 of the 11,172 Hangul syllables that Korean Windows supports.
  'euc-kr': { garbled: C1_CONTROLS, iconv: 'CP949' },
  'euc-jp': { garbled: C1_CONTROLS, iconv: 'EUC-JP' },
  // Node cannot decode the Hong Kong supplementary characters.
  big5: { garbled: C1_OR_PRIVATE, iconv: 'BIG5-HKSCS' },
  'windows-874': { garbled: /[\ue000-\uf8ff]/, iconv: 'CP874' },
  shift_jis: { garbled: EXCHANGED_CONTROLS, iconv: 'CP932' },
  ibm866: { garbled: EXCHANGED_CONTROLS, iconv: 'CP866' },
}

/** Returns the `iconv` name of an encoding that Node only partially supports. */
export const iconvNameOf = (encoding: string): string | undefined => partialDecoders[encoding]?.iconv

/**
 * Returns a function that decodes the next chunk of a file, or flushes when called without one. The function throws rather than return a
 * wrong character.
 */
export function decoderOf(encoding: string): (chunk?: Uint8Array) => string {
  // The WHATWG standard decodes GBK as its superset GB18030. Node's own GBK decoder lacks the euro sign and a hundred other characters.
  const decoder = new TextDecoder(encoding === 'gbk' ? 'gb18030' : encoding, { fatal: true })
  const garbled = partialDecoders[encoding]?.garbled
  return (chunk) => {
    // `stream` also avoids a bug in some Node versions, which otherwise decode windows-1252 as Latin-1 and lose the €.
    const text = decoder.decode(chunk, { stream: chunk !== undefined })
    if (garbled?.test(text)) throw new RangeError(`Node cannot decode this character of ${encoding}`)
    return text
  }
}
