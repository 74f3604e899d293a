// Runs other queries through an example of the guide (docs/guide/rows.md), for `npm run rows`. Each hit must equal its miss.
import { isDeepStrictEqual } from 'node:util'
import { example, finish, library, prefix, report, show } from './example.mjs'

const { describeLibrary } = await import(`./${library}.mjs`)
/**
 * Each of `queries` is a query, a part of its expected result, and the way to cache it if the guide advises another than `cached`. `save`
 * writes a result back, `stored` reads the database, and `reset` restores it. `rebuilt` is a `classes` option that turns rows into models
 * again, which the guide warns of, and `harmedQueries` names the queries for which that does harm.
 */
const {
  queries,
  save,
  stored,
  reset,
  rebuilt,
  harmedQueries = [],
  contentsOf = (result) => result,
} = await describeLibrary(example)
const { cache } = example
const space = cache.keyspace(prefix, { codec: 'msgpack', classes: rebuilt })

async function storedAfterSaving(result) {
  await reset()
  await save(result)
  return stored()
}

/** Returns what is wrong with the hit, or null. `recipe` calls its argument to load. */
async function faultOf(recipe, [query, expected, cached = recipe]) {
  await reset()
  await space.clear()
  let runs = 0
  const counted = () => {
    runs += 1
    return query()
  }
  const [miss, hit] = [await cached(counted), await cached(counted)]
  if (runs !== 1) return `the query ran ${runs} times`
  const [missed, found] = [contentsOf(miss), contentsOf(hit)]
  const faults = []
  if (!expected.test(show(missed))) faults.push(`the miss ${show(missed)} lacks ${expected}`)
  if (!isDeepStrictEqual(found, missed))
    faults.push(`the hit is ${show(found)}, and the miss ${show(missed)}`)
  const [afterMiss, afterHit] = [await storedAfterSaving(miss), await storedAfterSaving(hit)]
  if (!isDeepStrictEqual(afterHit, afterMiss))
    faults.push(`saving the hit leaves ${show(afterHit)}, and saving the miss ${show(afterMiss)}`)
  return faults.length === 0 ? null : faults.join('; ')
}

function asInGuide(query) {
  example.useQuery(query)
  return example.cached()
}
for (const [check, entry] of Object.entries(queries)) report('guide', check, await faultOf(asInGuide, entry))
for (const check of harmedQueries)
  report('rebuilt model', check, await faultOf((query) => space.getOrSet('row', query), queries[check]))
await reset()
finish()
