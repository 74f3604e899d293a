// The nodes that `quorate dev` starts after the members of its cluster have changed.
import { expect, test } from 'vitest'
import { chooseMembers, describeMembers, type StoredMembers } from '../../src/dev/members.ts'
import { numbersOf, planNodes } from '../../src/dev/plan.ts'
import { freeDevPort } from '../support/shell.ts'

const port = await freeDevPort(7)
const three = { nodes: 3, shards: 1, port, maxBytes: 0 }

const nodeOf = (number: number) => ({
  dirId: `d${number}`,
  name: `n${number}`,
  clientAddress: `127.0.0.1:${port + number - 1}`,
  peerAddress: `127.0.0.1:${port + number + 99}`,
})

const found = (members: number[], directories: number[], removed: number[] = []): StoredMembers => ({
  map: { nodes: members.map(nodeOf), removed: removed.map((number) => `d${number}`) },
  directories: new Map(directories.map((number) => [number, { dirId: `d${number}`, isLocked: false }])),
})

test.each<[string, number | undefined, StoredMembers, number[]]>([
  ['starts all nodes of a cluster that has not formed', undefined, found([], [1]), [1, 2, 3]],
  ['adds nodes up to --nodes', 5, found([1, 2, 3], [1, 2, 3]), [1, 2, 3, 4, 5]],
  ['keeps a node removed although --nodes is repeated', 3, found([2, 3], [1, 2, 3], [1]), [2, 3]],
  ['keeps a node removed whose directory is gone', undefined, found([2, 3], [2, 3], [1]), [2, 3]],
  ['starts a member whose directory is gone', undefined, found([1, 2, 3], [2, 3], [4]), [1, 2, 3]],
  ['does not reuse the name of a removed node', 4, found([1, 2], [1, 2], [3]), [1, 2, 4, 5]],
  ['skips the name of a member that runs elsewhere', 4, found([1, 2, 3, 4], [1, 2, 3]), [1, 2, 3, 5]],
  [
    'runs a member that was added in its directory',
    undefined,
    found([1, 2, 3, 4], [1, 2, 3, 4]),
    [1, 2, 3, 4],
  ],
])('dev %s', async (_, count, members, numbers) => {
  expect(numbersOf(await chooseMembers(three, count, members))).toEqual(numbers)
})

test('a new node avoids the ports of a stopped member, and joins at its peer address', async () => {
  const other = { ...nodeOf(4), name: 'other' }
  const chosen = await chooseMembers(three, 4, {
    ...found([], [1, 2, 3]),
    map: { nodes: [other], removed: [] },
  })
  const added = planNodes(chosen, 'data', { peers: [other.peerAddress] }).at(-1)
  expect(added?.clientAddress).toBe(nodeOf(5).clientAddress)
  expect(added?.command).toContain(`--join ${other.peerAddress}`)
})

test('dev refuses a lower --nodes, and says how to shrink', async () => {
  await expect(chooseMembers(three, 2, found([1, 2, 3], [1, 2, 3]))).rejects.toMatchObject({
    message: expect.stringContaining('--nodes 2 conflicts'),
    hint: expect.stringContaining('quorate node drain'),
  })
})

test('dev names a member that runs elsewhere, but not the old directory of a wiped node', () => {
  const wiped = { ...nodeOf(3), dirId: 'old', name: 'was-old' }
  const map = { nodes: [...[1, 2, 3, 4].map(nodeOf), wiped], removed: [] }
  expect(describeMembers(three, three, { map, directories: new Map() })).toEqual([
    expect.stringContaining('n4 is a member that "quorate dev" does not run'),
  ])
})
