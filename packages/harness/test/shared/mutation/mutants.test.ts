import path from 'node:path'
import { describe, expect, it } from 'vitest'
import { whyNotApplicable, type Mutant, parseMutants } from '../../../src/shared/mutation/mutant-file.ts'
import { type Finding, readTable, staleRows, writeTable } from '../../../src/shared/mutation/table.ts'
import { joinTrials, trialsOf } from '../../../src/shared/mutation/trials.ts'

const packages = path.resolve(import.meta.dirname, '../../../..')

const text = `# A comment.

mutant: a vote is forgotten
breaks: A3
file: raft/src/raft-state.ts
tests: raft/test/terms.test.ts raft/test/paper.test.ts
short
<<<
  keep(vote)

  more()
===
>>>

mutant: a log is cut
breaks: B8
file: raft/src/log-index.ts
<<<
cut(1)
===
cut(2)
>>>
`

function mutant(name: string): Mutant {
  return { name, breaks: 'B1', file: 'a/b.ts', original: 'one', replacement: 'two', tests: [], short: false }
}

describe('mutant files', () => {
  it('parseMutants reads the name, broken rule, file, original and replacement, including blank lines', () => {
    expect(parseMutants('here.txt', text)).toEqual([
      {
        name: 'a vote is forgotten',
        breaks: 'A3',
        file: 'raft/src/raft-state.ts',
        original: '  keep(vote)\n\n  more()',
        replacement: '',
        tests: ['raft/test/terms.test.ts', 'raft/test/paper.test.ts'],
        short: true,
      },
      {
        name: 'a log is cut',
        breaks: 'B8',
        file: 'raft/src/log-index.ts',
        original: 'cut(1)',
        replacement: 'cut(2)',
        tests: [],
        short: false,
      },
    ])
  })

  it.each([
    ['without an end', text.slice(0, text.lastIndexOf('>>>'))],
    ['without a change', text.slice(0, text.lastIndexOf('<<<'))],
    ['without what it breaks', text.replace('breaks: A3\n', '')],
    ['with an unknown field', text.replace('breaks: A3', 'breaks: A3\nby: somebody')],
    ['with a field twice', text.replace('breaks: A3', 'breaks: A3\nbreaks: more')],
    ['that changes nothing', text.replace('cut(2)', 'cut(1)')],
  ])('parseMutants refuses a mutant %s, and names the file', (_what, broken) => {
    expect(() => parseMutants('here.txt', broken)).toThrow('here.txt')
  })
})

describe('patches', () => {
  const real = {
    ...mutant('m'),
    file: 'harness/src/shared/mutation/mutant-file.ts',
    original: 'export function whyNotApplicable(',
  }

  it('a patch applies if its original text occurs exactly once', () => {
    expect(whyNotApplicable(packages, real)).toBeNull()
  })

  it.each([
    [{ original: 'no such text' }, 'its text is not in'],
    [{ original: 'export function' }, 'more than once'],
    [{ tests: ['raft/test/no-such.test.ts'] }, 'does not exist'],
    [{ file: 'raft/src/no-such.ts' }, 'does not exist'],
  ])('a patch with %j does not apply', (change, complaint) => {
    expect(whyNotApplicable(packages, { ...real, ...change })).toContain(complaint)
  })
})

describe('the trials of a mutant', () => {
  const [terms, quorum] = ['raft/test/terms.test.ts', 'raft/test/quorum.test.ts']
  const damage = 'storage/test/log/damage.test.ts'
  const ofStorage = { ...mutant('m'), file: 'storage/src/index.ts', tests: [quorum, terms] }

  it("a mutant is tried against its last failing test, its named files, its package's unit tests, and seeds", () => {
    const last = [{ layer: 'property', by: `${quorum}: a: b` }] as const
    const trials = [...trialsOf(packages, ofStorage, last, { named: false, seeds: [7] })]
    expect(trials).toEqual([
      { layer: 'property', files: [quorum], names: ['a: b'] },
      { layer: 'scripted', files: [terms] },
      { layer: 'property', files: [quorum] },
      { layer: 'scripted', files: expect.arrayContaining([damage]) as unknown },
      { layer: 'property', files: expect.arrayContaining(['storage/test/log/crash.test.ts']) as unknown },
      { layer: 'simulator', seed: 7 },
    ])
    expect(JSON.stringify(trials)).not.toContain('.system.')
  })

  it('--named tries only the named files, and a file that imports fast-check indirectly counts as a property test', () => {
    const files = ['protocol/test/frame/frames.test.ts']
    const last = [{ layer: 'scripted', by: `${damage}: a` }] as const
    expect([...trialsOf(packages, { ...ofStorage, tests: files }, last, { named: true, seeds: [] })]).toEqual(
      [{ layer: 'property', files }],
    )
  })

  it('joinTrials merges whole files, merges single tests by name, and keeps each seed once', () => {
    const trials = [
      { seed: 1 },
      { files: ['a'] },
      { files: ['b'], names: ['x'] },
      { seed: 1 },
      { files: ['b'], names: ['y'] },
    ]
    expect(joinTrials(trials)).toEqual([{ files: ['a'] }, { files: ['b'], names: ['x', 'y'] }, { seed: 1 }])
  })
})

describe('the table of mutants', () => {
  const findings: Finding[] = [
    { layer: 'scripted', by: 'a | b $&' },
    { layer: 'simulator', by: 'seed 1: c' },
  ]
  const table = new Map([
    ['m', findings],
    ['n', []],
  ])

  it('the table of mutants is read back as written, with an empty row for a surviving mutant', () => {
    const written = writeTable([mutant('m'), mutant('n')], table)
    expect(readTable(written)).toEqual(table)
    expect(JSON.parse(written)).toEqual({ m: { scripted: 'a | b $&', simulator: 'seed 1: c' }, n: {} })
  })

  it('writing the table drops the rows of mutants that no longer exist', () => {
    expect([...readTable(writeTable([mutant('n'), mutant('new')], table)).keys()]).toEqual(['n'])
  })

  it.each([
    ['[]', 'the table of mutants is not an object'],
    ['{ "m": "scripted" }', '"m" in the table of mutants is not an object'],
    ['{ "m": { "luck": "a" } }', 'has the unknown layer luck'],
    ['{ "m": { "scripted": "" } }', 'names no test or seed for scripted'],
  ])('readTable refuses %s', (json, complaint) => {
    expect(() => readTable(json)).toThrow(complaint)
  })

  it('the table is stale if a mutant has no row or survives, or if a row has no mutant', () => {
    const found = new Map([['m', findings]])
    expect(staleRows(found, [mutant('m')])).toEqual([])
    expect(staleRows(found, [mutant('n')])).toHaveLength(2)
    expect(staleRows(table, [mutant('m'), mutant('n')])).toEqual(['"n" survives'])
  })
})
