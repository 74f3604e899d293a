// The commands that change a cluster, as scripts use them: exit codes and JSON. The program has a cluster of four nodes.
import assert from 'node:assert/strict'
import { startDev } from '../support/dev.mjs'
import { answerOf, quorate } from '../support/quorate.mjs'
import { expectShape } from '../support/shape.mjs'

const stop = await startDev('--nodes', '4', '--shards', '4', '--max-bytes', '256MiB')

const view = {
  basis: 'string',
  decidedBy: 'string',
  copies: 'number',
  paused: 'boolean',
  nodes: ['object'],
  underWay: 'object',
  next: 'object',
  possible: 'object',
  waits: 'string|null',
}

// Nothing of these changes anything.
await Promise.all([
  answerOf(['node', 'drain', 'n4', '--dry-run'], 10).then((answer) => expectShape(answer, view)),
  answerOf(['shard', 'add', '--count', '2', '--dry-run'], 10).then(({ slots }) =>
    expectShape(slots, { shards: ['object'], left: 'number', least: 'number' }),
  ),
  answerOf(['moves']).then((moves) => assert.ok(Array.isArray(moves))),
  answerOf(['rebalance', 'status']).then((answer) => expectShape(answer, view)),
  unasked(),
])

const settings = ['--copies', '3', '--moves-at-once', '4', '--bytes-per-second', '50MB', '--leaders', 'even']
const set = await answerOf(['rebalance', 'set', ...settings, '--yes'])
assert.deepEqual([set.movesAtOnce, set.bytesPerSecond, set.leaders], [4, 50_000_000, 'even'])
assert.equal((await answerOf(['rebalance', 'pause', '--yes'])).paused, true)
const labelled = await answerOf(['node', 'label', 'n2', 'zone=b', '--yes'])
assert.equal(labelled.nodes.find(({ name }) => name === 'n2').labels.zone, 'b')
await answerOf(['rebalance', 'resume', '--yes'])
const moving = ['shard', 'move', '--to', '1', '--slots', '5,100-120', '--yes', '--wait']
const waited = await quorate([...moving, '-o', 'jsonl', '--timeout', '60s'])
assert.equal(waited.code, 0, waited.err)
for (const step of waited.out.trim().split('\n')) expectShape(JSON.parse(step), { underWay: 'object' })
const { shard, leader } = await answerOf(['shard', 'transfer-leader', '2'])
assert.deepEqual([shard, typeof leader], [2, 'string'])

const rebalance = (flags, code) => answerOf(['rebalance', 'set', ...flags], code)
assert.deepEqual((await rebalance(['--prefer-leaders', 'zone=b', '--yes'])).preferLeaders, { zone: 'b' })
assert.equal((await rebalance(['--prefer-leaders', 'none', '--yes'])).preferLeaders, undefined)

// The size limit.
const preview = await rebalance(['--max-bytes', '300MiB', '--dry-run'], 10)
expectShape(preview.forecast, { bytes: 'number', maxBytesLeast: 'number' })
assert.deepEqual(preview.warnings, [])
const raised = await rebalance(['--max-bytes', '300MiB', '--yes', '--wait'])
assert.deepEqual([raised.maxBytes, raised.unfinished], [300 * 2 ** 20, []])

const [{ level }] = await answerOf(['status'])
expectShape(await answerOf(['finalize-upgrade', '--yes']), { from: 'number', to: level.supported })
await stop()

/** Without a terminal nobody can say yes. */
async function unasked() {
  const { code, err } = await quorate(['shard', 'split', '1', '--timeout', '60s'])
  assert.equal(code, 2)
  assert.match(err, /--yes/)
}
