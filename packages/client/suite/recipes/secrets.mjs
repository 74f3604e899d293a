// Checks that an example of the guide (docs/guide/rows.md) neither sends nor stores a hidden field, and that its `change` runs the hook that
// hashes a password.
import { example, finish, library, prefix, report } from './example.mjs'
import { hashOf, PASSWORD } from './passwords.mjs'
import { reset } from './products.mjs'

const { describeSecrets } = await import(`./${library}.mjs`)
/**
 * `careless` has the ways to load and to change that the guide warns of. A library with models also gives a `query` of a model that hides and
 * hashes its password, and `storedPassword`. In the other libraries, the example's own query must leave out the column.
 */
const { careless, query, storedPassword } = await describeSecrets(example)
const { cache } = example
const space = cache.keyspace(prefix, { codec: 'raw' })

async function leakOf(cached) {
  await space.clear()
  const sent = [JSON.stringify(await cached()), JSON.stringify(await cached())]
  const leaked = sent.find((text) => text.includes(PASSWORD))
  if (leaked !== undefined) return `the route sends ${leaked}`
  const stored = []
  for await (const { value } of space.scan()) stored.push(Buffer.from(value))
  if (stored.length !== 1) return `the cache holds ${stored.length} entries`
  return stored[0].includes(PASSWORD) ? 'the cache holds the password' : null
}

async function skippedHookOf(change) {
  const password = crypto.randomUUID()
  await change({ name: 'Changed', password })
  const stored = await storedPassword()
  return stored === hashOf(password)
    ? null
    : `the database holds ${stored === password ? 'the plain password' : stored}`
}

async function differenceFromRoute() {
  const [sent, uncached] = [JSON.stringify(await example.cached()), JSON.stringify(await query())]
  return sent === uncached ? null : `the route sends ${sent}, and without a cache ${uncached}`
}

if (query !== undefined) example.useQuery(query)
report(
  'careless',
  'hidden field',
  await leakOf(() => cache.getOrSet(`${prefix}row`, careless.load, { ttl: '1m' })),
)
report('guide', 'hidden field', await leakOf(example.cached))
if (query !== undefined) {
  report('guide', 'a hit', await differenceFromRoute())
  report('guide', 'hook', await skippedHookOf(example.change))
  report('guide', 'a read after the change', await differenceFromRoute())
  report('careless', 'hook', await skippedHookOf(careless.change))
}
await reset()
finish()
