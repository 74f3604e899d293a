// Generates JSON text directly, so that it can be deeper or longer than `JSON.stringify` could produce.
import type { FuzzRandom } from './fuzz-random.ts'

export function jsonOf(random: FuzzRandom, bytesMax: number): string {
  const nested = (open: string, close: string): string => {
    const depth = random.count(Math.floor(bytesMax / (open + close).length), (open + close).length)
    return `${open.repeat(depth)}1${close.repeat(depth)}`
  }
  return random.oneOf(
    () => random.pick(['null', 'true', '{}', '[]', '"\\ud800"', '{"__proto__":1}', '{"base64":"AA=="}']),
    () => random.numeral(bytesMax),
    () => String(random.below(2_000)),
    () => JSON.stringify(random.text(bytesMax)),
    () => nested('[', ']'),
    () => nested('{"a":', '}'),
    () =>
      `[${random.repeated(random.pick(['1,', '{},', '[],', '"a",', '1e400,', '12345678901234567,']), bytesMax)}1]`,
    () => `{${random.many(Math.floor(bytesMax / 12), 12, (index) => `"${index}a":1,`).join('')}"a":1}`,
    () => `{"base64":"${random.repeated(random.pick(['AAAA', '=', 'A ']), bytesMax)}"}`,
  )
}
