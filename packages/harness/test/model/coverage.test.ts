// Checks that the programs of the property use every call and option of the API reference, which is generated from the public types.
import { readdirSync, readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { propertySeed } from '../../../../scripts/property-runs.ts'
import { type Call, type Change, COLLECTION_TYPES, type CollectionCall } from './program.ts'
import { programs } from './programs.ts'

/** These methods neither read nor change entries. */
const WITHOUT_ENTRIES = /^Cache\.(shardMap|health|topology|on|status)\b/
const BATCHES_MAX = 100

const folder = new URL('../../../../docs/reference/', import.meta.url)
const reference = readdirSync(folder)
  .filter((page) => page.endsWith('.md'))
  .map((page) => readFileSync(new URL(page, folder), 'utf8'))
  .join('\n')
const sections = new Map(
  reference.split(/^#{2,3} /m).map((text) => [text.slice(0, text.indexOf('\n')), text]),
)

const fieldsOf = (type: string): string[] =>
  [...(sections.get(type) ?? '').matchAll(/^\| `(\w+)\??` \| (?!`undefined`|`false` \|)/gm)].map(
    ([, name = '']) => name,
  )

const optionsIn = (text: string): string[] =>
  [...text.matchAll(/options\??: (\w+)/g)].flatMap(([, type = '']) => fieldsOf(type))

/** Returns `Type.method` for each method, and `method option` for each of its options. */
function documented(): string[] {
  return [...sections]
    .filter(
      ([title]) =>
        /^(Cache|Client|Keyspace|RedisDatabase|Transaction)\./.test(title) && !WITHOUT_ENTRIES.test(title),
    )
    .flatMap(([title, text]) => [
      title,
      ...optionsIn(text).map((option) => `${title.replace(/^(?!Transaction)\w+\./, '')} ${option}`),
    ])
}

/** Returns `type.method` for each method of the collections, `type.method option` for its options, and `tx.type.method`. */
function documentedOfCollections(): string[] {
  return COLLECTION_TYPES.flatMap((type) => {
    const isOfType = new RegExp(`^(${type}|CollectionOf)\\.`, 'i')
    const iteration: [string, string] = [`${type}.iterate`, '']
    return [...sections, iteration]
      .filter(([title]) => isOfType.test(title))
      .flatMap(([title, text]) => {
        const name = title.replace(isOfType, `${type}.`)
        return [name, `tx.${name}`, ...optionsIn(text).map((option) => `${name} ${option}`)]
      })
  })
}

function usesOf({ method, options, keyspace, inDatabase, fn, operand, on }: Call): string[] {
  const withOptions = (title: string, given: object): string[] => [
    title,
    ...Object.keys(given).map((name) => `${title} ${name}`),
  ]
  const types =
    keyspace && method !== 'transaction'
      ? ['Keyspace']
      : ['Cache', 'Client', ...(inDatabase ? ['RedisDatabase'] : [])]
  const opening = ({ type, ttl, codec }: CollectionCall): string[] =>
    withOptions(type, { ...(ttl && { ttl }), ...(codec && { codec }) })
  return [
    ...types.map((type) => `${type}.${on?.type ?? method}`),
    ...withOptions(method, { ...options, ...on?.options }),
    ...(on ? opening(on) : []),
    ...(fn?.calls ?? []).flatMap((one) => (one.on ? `tx.${one.on.type}.${one.on.method}` : [])),
    ...(keyspace ? ['Cache.keyspace', ...withOptions('keyspace', keyspace)] : []),
    ...(inDatabase ? ['Cache.database'] : []),
    ...(fn?.calls ?? []).flatMap((one) => withOptions(`Transaction.${one.op}`, one)),
    ...(method === 'transact' ? (operand as Change[]).map(({ op }) => `Change ${op}`) : []),
  ]
}

test('every call that reads or changes entries, and each of its options, is in some program', async () => {
  const changes = [...(sections.get('Change') ?? '').matchAll(/'(\w+)'/g)].map(([, op]) => `Change ${op}`)
  const unused = new Set([...documented(), ...documentedOfCollections(), ...changes])
  expect([...unused]).toEqual(
    expect.arrayContaining([
      'set ifVersion',
      'Keyspace.clear',
      'Change replace',
      'Transaction.on',
      'hash codec',
      'list.size',
      'sortedSet.rangeByScore limit',
      'tx.stringSet.add',
    ]),
  )
  for (let batch = 0; batch < BATCHES_MAX && unused.size > 0; batch += 1)
    for (const { steps } of await fc.sample(programs, {
      numRuns: 500,
      unbiased: true,
      seed: propertySeed(1) + batch,
    }))
      for (const use of steps.flatMap((step) => (typeof step === 'string' ? [] : usesOf(step))))
        unused.delete(use)
  expect([...unused]).toEqual([])
})
