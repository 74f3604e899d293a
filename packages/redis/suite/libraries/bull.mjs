// Bull runs a job.
import assert from 'node:assert/strict'
import process from 'node:process'
import Queue from 'bull'

const queue = new Queue('sums', `redis://127.0.0.1:${process.argv[2]}`)
void queue.process(({ data }) => Promise.resolve(data.a + data.b))
assert.equal(await (await queue.add({ a: 2, b: 3 })).finished(), 5)
await queue.close()
console.log('a job')
