// Which versions of Node the launcher and the set-up of a checkout refuse, before they import anything.
import { createRequire } from 'node:module'
import { expect, it } from 'vitest'

const { refusalOf } = createRequire(import.meta.url)('../bin/node-version.js') as {
  refusalOf: (version: string) => string | null
}

it.each([
  ['v18.20.8', 'this is v18.20.8'],
  ['v20.18.3', 'this is v20.18.3'],
  ['v21.7.3', 'v21.7.3 lacks zlib.crc32'],
  ['v22.1.0', 'v22.1.0 lacks zlib.crc32'],
])('the version check refuses Node %s and names the cause', (version, cause) => {
  expect(refusalOf(version)).toBe(`quorate needs Node 20.19 or a newer 20, or 22.2 or newer: ${cause}`)
})

it.each(['v20.19.0', 'v20.20.2', 'v22.2.0', 'v23.0.0', 'v24.1.0'])(
  'the version check accepts Node %s',
  (version) => {
    expect(refusalOf(version)).toBeNull()
  },
)
