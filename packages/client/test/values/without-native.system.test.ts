// msgpackr's native part is optional. A process loads it when it begins, so each case runs in a process of its own.
import { execFile } from 'node:child_process'
import process from 'node:process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'

const SCRIPT = `
import { isDeepStrictEqual } from 'node:util'
import { isNativeAccelerationEnabled } from 'msgpackr'
import { valueSettings } from './src/values/settings.ts'
const { codec } = valueSettings({})
const mark = '\\ufeff'
const bytes = Uint8Array.of(0xef, 0xbb, 0xbf, ...new Uint8Array(80))
const values = [10, 64, 65, 300, 70_000].flatMap((length) => [
  mark + 'a'.repeat(length),
  mark + mark + '\\u00e9'.repeat(length),
  'a'.repeat(length) + mark,
  { [mark + 'k'.repeat(length)]: [mark + 'b'.repeat(length), bytes, 5.5] },
  [mark + 'b'.repeat(length), bytes, Buffer.from(bytes)],
])
const isEqual = (value) => {
  const back = codec.decode(new Uint8Array(codec.encode(value)))
  return isDeepStrictEqual(back, value)
}
console.log(JSON.stringify({ isNativeAccelerationEnabled, equal: values.map(isEqual) }))
`

test.each(['true', 'false'])(
  'strings that begin with a byte-order mark come back unchanged (native msgpackr disabled: %s)',
  async (MSGPACKR_NATIVE_ACCELERATION_DISABLED) => {
    const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', SCRIPT], {
      cwd: fileURLToPath(new URL('../..', import.meta.url)),
      env: { ...process.env, MSGPACKR_NATIVE_ACCELERATION_DISABLED },
    })
    const response = JSON.parse(stdout) as { isNativeAccelerationEnabled: boolean; equal: boolean[] }
    expect(response.equal).toEqual(response.equal.map(() => true))
    expect(response.isNativeAccelerationEnabled && MSGPACKR_NATIVE_ACCELERATION_DISABLED === 'true').toBe(
      false,
    )
  },
)
