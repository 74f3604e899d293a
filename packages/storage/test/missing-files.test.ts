// A start with missing or short files decides nothing for good without the operator's consent (docs/internals/storage.md, "Recovery").
import { expect, test } from 'vitest'
import { ACCEPT_LOSS_FILE, type Storage } from '../src/index.ts'
import { acceptLoss, compacted, created, DIRECTORY, entries, head, key, logOf, Rig } from './log/rig.ts'

const shortFile = (groups: number[], name = '1.val') => ({ reason: `${name} is missing`, groups })
const statesOf = ({ replicas }: Storage): string[] => replicas.map(({ log }) => log.state)

/** Groups 1 and 2 are live, 3 is quarantined and 4 is removed. The log relies on checkpoint 2, and a crash has left a stray value file. */
async function stopped(): Promise<Rig> {
  const rig = new Rig()
  const storage = await rig.open()
  await rig.put(storage, ...[1, 2, 3, 4].map((group) => created(group)), entries(1, 1, 5, 1))
  await rig.put(storage, compacted(1, 4, 1, 2), { kind: 'condemned', ...key(3), reason: 'earlier' })
  await rig.put(storage, { kind: 'removed', ...key(4) })
  await storage.close()
  Object.assign(rig.content, { checkpointNumber: 2, heads: [head(1, 5), head(2, 0)], hasStrayFiles: true })
  return rig
}

async function restart(rig: Rig): Promise<string[]> {
  const storage = await rig.open()
  await storage.close()
  return statesOf(storage).slice(0, 2)
}

test.each([
  ['a missing value file', { shortFiles: [shortFile([2, 3])] }, /^1.val is missing.* for good: 2\./],
  [
    'an older checkpoint',
    { checkpointNumber: 1 },
    /^\/data\/n1\/state\/\*.log was .* all of \/data\/n1\/state .* for good: 1, 2\./,
  ],
])('%s stops the start, which records no quarantine and removes no file', async (_, fault, message) => {
  const rig = await stopped()
  const complete = rig.content
  rig.content = { ...complete, ...fault }
  await expect(rig.open()).rejects.toMatchObject({ code: 'DAMAGED', message: expect.stringMatching(message) })
  expect(rig.content.hasStrayFiles).toBe(true)
  rig.content = complete
  expect([await restart(rig), rig.content.hasStrayFiles]).toEqual([['live', 'live'], false])
})

test('a missing value file that no live replica needs does not stop the start', async () => {
  const rig = await stopped()
  rig.content.shortFiles = [shortFile([]), shortFile([3, 4])]
  expect(await restart(rig)).toEqual(['live', 'live'])
})

test('the message names only the first of many missing files', async () => {
  const rig = await stopped()
  rig.content.shortFiles = [1, 2, 3, 4, 5].map((file) => shortFile([1], `${file}.val`))
  await expect(rig.open()).rejects.toThrow('2.val is missing; 3.val is missing; and 2 more.')
})

test('an accepted loss quarantines only the replicas that need the file, and covers no later loss', async () => {
  const rig = await stopped()
  rig.content.shortFiles = [shortFile([2])]
  acceptLoss(rig.world)
  await rig.world.disk.syncDirectory(DIRECTORY)
  const storage = await rig.open()
  expect(storage.replicas[1].log).toMatchObject({ state: 'condemned', reason: '1.val is missing' })
  rig.world.crash({ powerLoss: true })
  expect(await restart(rig)).toEqual(['live', 'condemned'])
  rig.content.shortFiles = [shortFile([1])]
  await expect(rig.open()).rejects.toThrow(`${DIRECTORY}/${ACCEPT_LOSS_FILE}`)
})

test('a start that fails for another reason uses up the consent too', async () => {
  const rig = await stopped()
  const complete = rig.content
  acceptLoss(rig.world)
  rig.content = { ...complete, dirId: 'another' }
  await expect(rig.open()).rejects.toMatchObject({ code: 'WRONG_IDS' })
  rig.content = { ...complete, shortFiles: [shortFile([1])] }
  await expect(rig.open()).rejects.toThrow('1.val is missing')
})

test.each(['syncDirectory', 'create'] as const)(
  'the consent holds for the second try of a start whose first %s finds the disk full',
  async (operation) => {
    const rig = await stopped()
    rig.content.shortFiles = [shortFile([2])]
    acceptLoss(rig.world)
    rig.world.failNext(operation, 1, 'ENOSPC')
    expect(await restart(rig)).toEqual(['live', 'condemned'])
    rig.content.shortFiles = [shortFile([1])]
    await expect(rig.open()).rejects.toThrow('1.val is missing')
  },
)

test.each(['condemned', 'removed'])(
  'after an accepted loss, the checkpoint that a %s replica relied on does not stop later starts',
  async (state) => {
    const rig = await stopped()
    rig.content.checkpointNumber = 1
    acceptLoss(rig.world)
    const storage = await rig.open()
    if (state === 'removed') await rig.put(storage, { kind: 'removed', ...key(1) })
    await rig.put(storage, { kind: 'removed', ...key(2) }, created(2, 2))
    await storage.close()
    expect([await restart(rig), rig.content.hasStrayFiles]).toEqual([[state, 'live'], true])
  },
)

test('a directory that is emptied before its node stops stays empty, so that it can start as a new one', async () => {
  const rig = await stopped()
  const storage = await rig.open()
  for (const file of rig.world.paths()) rig.world.disk.unlink(file)
  await storage.close()
  expect(rig.world.paths()).toEqual([])
})

test.each([
  ['is at an older checkpoint', { checkpointNumber: 1 }, ['condemned', 'condemned']],
  ['has an older head', { heads: [head(1, 3), head(2, 0)] }, ['condemned', 'live']],
  ['has lost a batch', { damage: 'a gap' }, ['condemned', 'condemned']],
])('a store that %s keeps its value files without an index (rule 57)', async (_, fault, states) => {
  const rig = await stopped()
  Object.assign(rig.content, fault)
  acceptLoss(rig.world)
  expect([await restart(rig), rig.content.hasStrayFiles]).toEqual([states, true])
})

test('the newest segment of a stopped node is known to be short, wherever it ends', async () => {
  const rig = await stopped()
  const [newest] = rig.segments()
  const complete = rig.world
  const written = complete.readFile(newest).findLastIndex((byte) => byte !== 0)
  for (let bytes = 0; bytes < written; bytes += 2_048) {
    rig.world = complete.copy()
    rig.world.truncate(newest, bytes)
    await expect(rig.open()).rejects.toThrow(`${newest} has only ${bytes} of at least`)
  }
})

test('the accepted loss of a segment does not stop later starts', async () => {
  const rig = await stopped()
  await restart(rig)
  rig.world.lose(rig.segments()[0])
  acceptLoss(rig.world)
  await restart(rig)
  expect(await restart(rig)).toEqual(['condemned', 'condemned'])
})

test('a preallocated segment that arrives after a start replaces no records', async () => {
  const rig = await stopped()
  const late = rig.segments().at(-1)
  const blank = rig.world.readFile(late)
  expect(blank.some((byte) => byte !== 0)).toBe(false)
  rig.world.lose(late)
  const storage = await rig.open()
  await rig.put(storage, entries(2, 1, 1, 1))
  await storage.close()
  const { disk } = rig.world
  const file = disk.exists(late) ? disk.open(late) : disk.create(late)
  file.write([blank], 0)
  file.close()
  const again = await rig.open()
  expect([statesOf(again)[1], logOf(again, 2)]).toEqual(['live', ['1/1']])
})
