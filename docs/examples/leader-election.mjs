// One of many processes does the work. A lock alone is not enough: a process that was paused does not know that it lost the lock.
// The lock's version is a fencing token, with which other systems can refuse an earlier holder.
import { connect } from 'quorate'

const cache = await connect(process.env.QUORATE_ENDPOINTS ?? '127.0.0.1:7400')
const stored = { token: 0, text: '' }
/** Stands in for another system: refuses a write with an older token than it has seen. */
function write(token, text) {
  if (token < stored.token) return false
  Object.assign(stored, { token, text })
  return true
}

const acquire = (name) => cache.set('example:lock', name, { ifAbsent: true, ttl: 10_000, evict: false })
await cache.del('example:lock')
const first = await acquire('first')
const second = await acquire('second')
console.log('first holds it:', first.applied, '- second:', second.applied, `(held by ${second.value})`)

// The first process is paused; its lock expires, or an operator deletes it.
await cache.del('example:lock')
const next = await acquire('second')
console.log('second writes:', write(next.version, 'from second'))
console.log('first wakes up and writes:', write(first.version, 'from first'))
// The condition lets a process release only its own lock.
console.log('first gives it back:', (await cache.del('example:lock', { ifVersion: first.version })).applied)
console.log('second gives it back:', (await cache.del('example:lock', { ifVersion: next.version })).applied)

await cache.close()

// Prints:
// first holds it: true - second: false (held by first)
// second writes: true
// first wakes up and writes: false
// first gives it back: false
// second gives it back: true
