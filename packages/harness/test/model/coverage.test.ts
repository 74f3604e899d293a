// Checks that the programs of the property use every call and option of the API reference, which is generated from the public types.
import { readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { propertySeed } from '../../../../scripts/property-runs.ts'
import type { Call, Change } from './program.ts'
import { programs } from './programs.ts'

/** These methods neither read nor change entries. */
const WITHOUT_ENTRIES = /^Cache\.(shardMap|health|topology|on|status)\b/
const BATCHES_MAX = 100

const read = (file: string): string => readFileSync(new URL(file, import.meta.url), 'utf8')
const reference = ['client', 'keyspace', 'options']
  .map((page) => read(`../../../../docs/reference/${page}.md`))
  .join('\n')
const sections = new Map(
  reference.split(/^#{2,3} /m).map((text) => [text.slice(0, text.indexOf('\n')), text]),
)

const fieldsOf = (type: string): string[] =>
  [...(sections.get(type) ?? '').matchAll(/^\| `(\w+)\??` \| (?!`undefined`|`false` \|)/gm)].map(
    ([, name = '']) => name,
  )

/** Returns `Type.method` for each method, and `method option` for each of its options. */
function documented(): string[] {
  return [...sections]
    .filter(
      ([title]) =>
        /^(Cache|Client|Keyspace|RedisDatabase|Transaction)\./.test(title) && !WITHOUT_ENTRIES.test(title),
    )
    .flatMap(([title, text]) => {
      const types = [...text.matchAll(/options\??: (\w+)/g)].map(([, type = '']) => type)
      return [
        title,
        ...types.flatMap(fieldsOf).map((option) => `${title.replace(/^(?!Transaction)\w+\./, '')} ${option}`),
      ]
    })
}

function usesOf({ method, options, keyspace, inDatabase, fn, operand }: Call): string[] {
  const withOptions = (title: string, given: object): string[] => [
    title,
    ...Object.keys(given).map((name) => `${title} ${name}`),
  ]
  const types =
    keyspace && method !== 'transaction'
      ? ['Keyspace']
      : ['Cache', 'Client', ...(inDatabase ? ['RedisDatabase'] : [])]
  return [
    ...types.map((type) => `${type}.${method}`),
    ...withOptions(method, options),
    ...(keyspace ? ['Cache.keyspace', ...withOptions('keyspace', keyspace)] : []),
    ...(inDatabase ? ['Cache.database'] : []),
    ...(fn?.calls ?? []).flatMap((one) => withOptions(`Transaction.${one.op}`, one)),
    ...(method === 'transact' ? (operand as Change[]).map(({ op }) => `Change ${op}`) : []),
  ]
}

test('every call that reads or changes entries, and each of its options, is in some program', async () => {
  const changes = [...(sections.get('Change') ?? '').matchAll(/'(\w+)'/g)].map(([, op]) => `Change ${op}`)
  const unused = new Set([...documented(), ...changes])
  expect([...unused]).toEqual(expect.arrayContaining(['set ifVersion', 'Keyspace.clear', 'Change replace']))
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
