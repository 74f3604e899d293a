// Checks the guide's example for DataLoader (docs/guide/rows.md): misses share queries, and no batch brings back a row that was invalidated.
import DataLoader from 'dataloader'
import { example, finish, prefix, report } from './example.mjs'
import { reset } from './products.mjs'

const MISSES = 100
/** The misses start as their shards answer, so a busy machine needs several batches. */
const QUERIES_MAX = MISSES / 4
const { cache, cached, pool, query, useQuery } = example

async function start() {
  useQuery(query)
  await reset()
  await cache.keyspace(prefix).clear()
}

/** Renames product 1, invalidates the tag, and returns the new name. */
async function rename(tag) {
  const name = crypto.randomUUID()
  await pool.query('update products set name = $1 where id = 1', [name])
  await cache.invalidate(tag)
  return name
}

const oldRowOf = (product, name) =>
  product.name === name ? null : `a read after the change got ${product.name}`

async function manyMisses() {
  await start()
  let queries = 0
  useQuery((ids) => {
    queries += 1
    return query(ids)
  })
  const ids = Array.from({ length: MISSES }, (_, index) => index + 1)
  const found = (await Promise.all(ids.map(cached))).map((product) => product?.id ?? 0)
  if (found.some((id, index) => id !== (index < 2 ? index + 1 : 0)))
    return `the misses got the rows ${found.join()}`
  const missQueries = queries
  await Promise.all(ids.map(cached))
  if (queries > missQueries) return 'the rows were not stored'
  return queries <= QUERIES_MAX ? null : `${MISSES} misses made ${queries} queries`
}

async function changeAfterBatch(read) {
  await start()
  await read(1)
  const name = await rename('product:1')
  return oldRowOf(await read(1), name)
}

/** Changes the row after a batch has read it, and before that batch answers its loaders. */
async function changeDuringBatch(tag) {
  await start()
  let name
  let lateRead = Promise.resolve()
  useQuery(async (ids) => {
    useQuery(query)
    const result = await query(ids)
    name = await rename(tag)
    lateRead = cached(1)
    return result
  })
  await cached(1)
  return oldRowOf(await lateRead, name) ?? oldRowOf(await cached(1), name)
}

const memoizing = new DataLoader(async (ids) => (await query(ids)).rows)
const cachedTwice = (id) =>
  cache.getOrSet(`${prefix}${id}`, () => memoizing.load(id), { tags: [`product:${id}`] })

report('guide', `${MISSES} misses`, await manyMisses())
report('guide', 'a change after a batch', await changeAfterBatch(cached))
report('guide', "a change during a batch, with the call's tag", await changeDuringBatch('product:1'))
report('guide', "a change during a batch, with the loader's tag", await changeDuringBatch('maker:7'))
report('with its own cache', 'a change after a batch', await changeAfterBatch(cachedTwice))
await reset()
finish()
