// When many callers miss a key at once, only one of them loads it.
import { connect } from 'quorate'

const endpoints = process.env.QUORATE_ENDPOINTS ?? '127.0.0.1:7400'
const cache = await connect(endpoints)
// A client in another process would also wait for the running loader, as long as the cluster answers.
const another = await connect(endpoints)

let queries = 0
async function fromDatabase({ signal }) {
  queries += 1
  signal.throwIfAborted()
  return { name: 'Ada', born: 1815 }
}

await cache.del('example:ada')
const users = await Promise.all(
  [cache, another, cache, another].map((client) =>
    client.getOrSet('example:ada', fromDatabase, {
      ttl: 60_000,
      staleWhileRevalidate: 600_000,
      tags: ['example:ada'],
    }),
  ),
)
console.log(`${users.length} answers, ${queries} query:`, users[3].name)

// The row has changed. This drops the cached value, and the result of any load in progress. Unlike a `del`, it is repeated after an outage.
await cache.invalidate('example:ada')
console.log('after the change:', await another.get('example:ada'))

await cache.close()
await another.close()

// Prints:
// 4 answers, 1 query: Ada
// after the change: undefined
