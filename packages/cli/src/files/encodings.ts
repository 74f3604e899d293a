// The names that `--encoding` takes: those of the WHATWG Encoding Standard, and a few more.
import { TextDecoder } from '@exodus/bytes/encoding-lite.js'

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
 * @throws RangeError if the name is unknown.
 */
export const encodingNamed = (name: string): string =>
  new TextDecoder(aliases[name.toLowerCase()] ?? name).encoding
