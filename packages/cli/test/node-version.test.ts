// Which versions of Node the launcher and the set-up of a checkout refuse, before they import anything.
import { createRequire } from 'node:module'
import { expect, it } from 'vitest'

const { refusalOf } = createRequire(import.meta.url)('../bin/node-version.js') as {
  refusalOf: (version: string) => string | null
}

it.each(['v8.17.0', 'v20.20.2', 'v25.9.0', 'v26.0.0'])('the version check refuses Node %s', (version) => {
  expect(refusalOf(version)).toBe(`quorate needs Node 26.1 or newer: this is ${version}`)
})

it.each(['v26.1.0', 'v27.0.0', 'v100.0.0'])('the version check accepts Node %s', (version) => {
  expect(refusalOf(version)).toBeNull()
})
