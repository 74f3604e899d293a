// Generates JSON as text, which may be deeper or longer than `JSON.stringify` could make it.
import type { Chooser } from './chooser.ts'

export function jsonOf(chooser: Chooser, bytesMax: number): string {
  const nested = (open: string, close: string): string => {
    const depth = chooser.count(Math.floor(bytesMax / (open + close).length), (open + close).length)
    return `${open.repeat(depth)}1${close.repeat(depth)}`
  }
  return chooser.oneOf(
    () => chooser.pick(['null', 'true', '{}', '[]', '"\\ud800"', '{"__proto__":1}', '{"base64":"AA=="}']),
    () => chooser.numeral(bytesMax),
    () => String(chooser.below(2_000)),
    () => JSON.stringify(chooser.text(bytesMax)),
    () => nested('[', ']'),
    () => nested('{"a":', '}'),
    () =>
      `[${chooser.repeated(chooser.pick(['1,', '{},', '[],', '"a",', '1e400,', '12345678901234567,']), bytesMax)}1]`,
    () => `{${chooser.many(Math.floor(bytesMax / 12), 12, (index) => `"${index}a":1,`).join('')}"a":1}`,
    () => `{"base64":"${chooser.repeated(chooser.pick(['AAAA', '=', 'A ']), bytesMax)}"}`,
  )
}
