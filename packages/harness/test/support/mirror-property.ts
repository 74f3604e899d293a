// Checks `quorate copy --mirror` between any two servers against a model (docs/correctness.md, rule 44).
import * as fc from 'fast-check'
import { Cluster, type Redis } from 'ioredis'
import { expect } from 'vitest'
import { propertySeed } from '../../../../scripts/property-runs.ts'
import { temporaryKeyFor } from '../../../cli/src/copy/temporary-key.ts'
import { runCopy } from './run-copy.ts'

export interface MirrorEnd {
  readonly url: string
  /** A client for each database that the property may use. The other databases must be empty. */
  readonly databases: ReadonlyMap<number, Redis | Cluster>
}

/** The keys of a database, with one character for each byte. A value that begins with `list` is stored as a list. */
type Content = Record<string, string>
type State = Record<number, Content>

interface Case {
  readonly source: State
  readonly target: State
  /** Empty for all databases. */
  readonly mappings: readonly (readonly [from: number, to: number])[]
  readonly prefixes: readonly string[]
  readonly excepted: readonly string[]
  readonly isCheck: boolean
  /** If true, the first database of the source has a key that cannot be copied. */
  readonly hasMisfit: boolean
}

const PREFIXES = ['a', 'a*', 'a?', '[a]', 'a\\', 'b']
const NAMES = PREFIXES.flatMap((prefix) => [prefix, `${prefix}x`, `${prefix}{\xff\0}`])
/** The temporary keys of an interrupted run, with the keys that they were for. */
const TEMPORARY = new Map(['a*x', 'bx'].map((key) => [temporaryKeyFor(key, ''), key]))
const MISFIT = `a*${'k'.repeat(16_400)}`

const bytesOf = (key: string): Buffer => Buffer.from(key, 'latin1')

function states({ databases }: MirrorEnd, names: readonly string[]): fc.Arbitrary<State> {
  const [key, value] = [fc.constantFrom(...names), fc.constantFrom('1', '2', 'list1', 'list2')]
  const content = fc.oneof(
    { weight: 1, arbitrary: fc.constant({}) },
    { weight: 6, arbitrary: fc.dictionary(key, value, { minKeys: 6, maxKeys: 14, noNullPrototype: true }) },
  )
  return fc.record(Object.fromEntries([...databases.keys()].map((number) => [number, content])))
}

function cases(from: MirrorEnd, to: MirrorEnd, allowsMisfit: boolean): fc.Arbitrary<Case> {
  const [sources, targets] = [[...from.databases.keys()], [...to.databases.keys()]]
  const mapping = fc.tuple(fc.constantFrom(...sources), fc.constantFrom(...targets))
  const seldom = fc.constantFrom(false, false, false, false, true)
  return fc.record({
    source: states(from, NAMES),
    target: states(to, [...NAMES, ...TEMPORARY.keys()]),
    mappings: fc.uniqueArray(mapping, { selector: ([, number]) => number, maxLength: 2 }),
    prefixes: fc.subarray(PREFIXES, { maxLength: 3 }),
    excepted: fc.subarray(PREFIXES.slice(1), { maxLength: 1 }),
    isCheck: seldom,
    hasMisfit: allowsMisfit ? seldom : fc.constant(false),
  })
}

/** Returns the exit code, the number of deleted keys, and the target as a run without `--check` leaves it. */
function model(given: Case): { code: number; deleted: number; after: State } {
  const { source, target, prefixes, excepted } = given
  const isSelected = (key: string): boolean =>
    (prefixes.length === 0 || prefixes.some((one) => key.startsWith(one))) &&
    !excepted.some((one) => key.startsWith(one))
  const all = Object.keys(source).map((number) => [Number(number), Number(number)] as const)
  const mappings = given.mappings.length > 0 ? given.mappings : all
  const hasFailed = isSelected(MISFIT) && mappings.some(([from]) => source[from]?.[MISFIT] !== undefined)
  const after = structuredClone(target)
  const findsKeys = mappings.some(([from]) => Object.keys(source[from] ?? {}).some(isSelected))
  let [code, deleted] = [Number(hasFailed || !findsKeys), 0]
  for (const [from, to] of mappings) {
    const copied = Object.entries(source[from] ?? {}).filter(([key]) => isSelected(key) && key !== MISFIT)
    const held = Object.entries(target[to] ?? {}).filter(
      ([key]) => !(TEMPORARY.has(key) && isSelected(TEMPORARY.get(key) ?? '')),
    )
    const extra = held.filter(
      ([key]) => !TEMPORARY.has(key) && isSelected(key) && source[from]?.[key] === undefined,
    )
    const deletes = copied.length > 0 && !hasFailed
    if (deletes) deleted += extra.length
    else if (extra.length > 0) code = 1
    after[to] = Object.fromEntries([...held.filter((one) => !(deletes && extra.includes(one))), ...copied])
  }
  return { code, deleted, after }
}

const primariesOf = (client: Redis | Cluster): Redis[] =>
  client instanceof Cluster ? client.nodes('master') : [client]

async function write({ databases }: MirrorEnd, state: State): Promise<void> {
  for (const [number, client] of databases) {
    await Promise.all(primariesOf(client).map((node) => node.flushdb()))
    await Promise.all(
      Object.entries(state[number] ?? {}).map(([key, value]) =>
        value.startsWith('list') ? client.rpush(bytesOf(key), value) : client.set(bytesOf(key), value),
      ),
    )
  }
}

async function read({ databases }: MirrorEnd): Promise<State> {
  const state: State = {}
  for (const [number, client] of databases) {
    const keys = (await Promise.all(primariesOf(client).map((node) => node.keysBuffer('*')))).flat()
    const entries = keys.map(async (key) => [
      key.toString('latin1'),
      (await client.type(key)) === 'list' ? String(await client.lrange(key, 0, -1)) : await client.get(key),
    ])
    state[number] = Object.fromEntries(await Promise.all(entries)) as Content
  }
  return state
}

/** `to` must have all databases of `from`. Only a source that is not Quorate can hold a key that does not fit. */
export async function checkMirror(
  from: MirrorEnd,
  to: MirrorEnd,
  numRuns: number,
  allowsMisfit = false,
): Promise<void> {
  const property = fc.property(cases(from, to, allowsMisfit), async (drawn) => {
    const misfit = drawn.hasMisfit ? { [MISFIT]: '1' } : {}
    const given = { ...drawn, source: { ...drawn.source, 0: { ...drawn.source[0], ...misfit } } }
    await Promise.all([write(from, given.source), write(to, given.target)])
    const result = await runCopy(
      from.url,
      to.url,
      '--mirror',
      ...(given.isCheck ? ['--check'] : []),
      ...given.mappings.flatMap((pair) => ['--db', pair.join(':')]),
      ...given.prefixes.flatMap((prefix) => ['--prefix', prefix]),
      ...given.excepted.flatMap((prefix) => ['--except', prefix]),
    )
    const { code, deleted, after } = model(given)
    expect(await read(to)).toEqual(given.isCheck ? given.target : after)
    expect(await read(from)).toEqual(given.source)
    // The exit code of a check also depends on the commands that the source has served.
    expect(result).toMatchObject(given.isCheck ? { deleted } : { code, deleted })
  })
  await fc.assert(property, { numRuns, seed: propertySeed(7) })
}
