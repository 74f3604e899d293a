// BullMQ at the plain port, with its producer, worker and listener at different nodes.
import assert from 'node:assert/strict'
import { FlowProducer, Queue, QueueEvents, Worker } from 'bullmq'
import { port } from '../support/ports.mjs'

const at = (node) => ({ connection: { host: '127.0.0.1', port: port('redis', node), db: 2 } })
const queue = new Queue('mail', at(0))
const flows = new FlowProducer(at(0))
const events = new QueueEvents('mail', { ...at(1), lastEventId: '0' })
const worker = new Worker('mail', send, { ...at(2), concurrency: 4, lockDuration: 600_000 })
await events.waitUntilReady()

async function send(job) {
  if (job.name === 'flaky' && job.attemptsMade === 0) throw new Error('try again')
  if (job.name === 'broken') throw new Error('no such address')
  if (job.name === 'parent') return Object.values(await job.getChildrenValues())
  await job.updateProgress(50)
  await job.log('sent')
  return job.data.to
}

const jobs = await queue.addBulk([
  { name: 'plain', data: { to: 'Ada' } },
  { name: 'delayed', data: { to: 'Grace' }, opts: { delay: 50 } },
  { name: 'urgent', data: { to: 'Edsger' }, opts: { priority: 1 } },
  { name: 'flaky', data: { to: 'Barbara' }, opts: { attempts: 2 } },
])
const children = [{ name: 'child', queueName: 'mail', data: { to: 'Alan' } }]
const { job: parent } = await flows.add({ name: 'parent', queueName: 'mail', children })
const results = []
for (const job of [...jobs, parent]) results.push(await job.waitUntilFinished(events))
assert.deepEqual(results, ['Ada', 'Grace', 'Edsger', 'Barbara', ['Alan']])
await assert.rejects((await queue.add('broken', {})).waitUntilFinished(events), /no such address/)
assert.deepEqual([await queue.getCompletedCount(), await queue.getFailedCount()], [6, 1])
assert.deepEqual((await queue.getJobLogs(jobs[0].id)).logs, ['sent'])

await worker.close()
await queue.obliterate()
assert.equal(await queue.getCompletedCount(), 0)
await Promise.all([queue, flows, events].map((one) => one.close()))
