// Writes what `../../81f21308/data/write.mjs` writes, with the same arguments. Before the late start, n1's log skips to segment 2^21, so
// that recovery needs the entries on both sides of that segment.
//
// That log raises its directory to format 10.
import path from 'node:path'
import process from 'node:process'
import { createRealRuntime } from '@quorate/runtime'
import { beginLogAt } from '@quorate/storage'

const [directory, when] = process.argv.slice(3)
if (when === 'late')
  beginLogAt(createRealRuntime({ network: null }).disk, path.join(directory, 'n1'), 2 ** 21)
await import('../../81f21308/data/write.mjs')
