// What operators have gained since cbdb6d64: `--wait` lists what is left of its change.
import assert from 'node:assert/strict'
import { answerOf } from '../507e88b/quorate.mjs'

const waited = await answerOf(['rebalance', 'set', '--max-bytes', '300MiB', '--yes', '--wait'])
assert.deepEqual([waited.maxBytes, waited.unfinished], [300 * 2 ** 20, []])
