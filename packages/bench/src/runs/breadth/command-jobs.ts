// The commands that move data. A call is a whole process, so each yardstick includes `quorate get`.
import { statSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'
import { outputOf } from '@quorate/harness'
import { storeOf } from './client-jobs.ts'
import { FILES, FILES_AND_COLD, ONE_CALLER } from './inputs.ts'
import { type Batch, type Job, jobsOf, putAll, type Row } from './job.ts'
import { jsonStoreOf } from './redis-counterparts.ts'
import { CALL_TIMEOUT_MS, type Subject } from './subject.ts'

const reading = { yardstick: ['quorate get', 'getMany'], inputs: FILES_AND_COLD } as const
const writing = { yardstick: ['quorate get', 'setMany'], inputs: FILES, keys: 'created' } as const

/** Resolves with the standard output, and rejects unless the command exits with 0. */
const quorate = ({ cluster }: Subject, ...words: string[]): Promise<string> =>
  outputOf(process.execPath, [cluster.build.launcher, ...words], {
    env: {
      ...process.env,
      QUORATE_ENDPOINTS: cluster.endpoints.join(),
      QUORATE_TIMEOUT: `${CALL_TIMEOUT_MS}ms`,
    },
  })

/** The calls of the other jobs would hold a command at its default rate. */
const UNLIMITED = ['--rate', '0']

const fileOf = ({ directory }: Subject, { prefix }: Batch, extension: string): string =>
  path.join(directory, `${prefix.replaceAll(':', '-')}.${extension}`)

const lineCount = (text: string): number => text.split('\n').length - 1

const backUp = (subject: Subject, batch: Batch): Promise<string> =>
  quorate(subject, 'backup', fileOf(subject, batch, 'bak'), '--prefix', batch.prefix, '--force', ...UNLIMITED)

const rows: readonly Row<Subject>[] = [
  {
    name: 'quorate get',
    yardstick: ['quorate get'],
    inputs: ONE_CALLER,
    call: async (subject, { key }) => (await quorate(subject, 'get', key)).includes('Product'),
  },
  {
    name: 'quorate import',
    ...writing,
    prepare: async (_, batches, subject) => {
      for (const batch of batches) {
        const lines = batch.keys.map((key) => JSON.stringify({ key, value: batch.value }))
        writeFileSync(fileOf(subject, batch, 'jsonl'), lines.join('\n'))
      }
    },
    call: (subject, batch) =>
      quorate(subject, 'import', fileOf(subject, batch, 'jsonl'), ...UNLIMITED).then(() => true),
  },
  {
    name: 'quorate export',
    ...reading,
    call: async (subject, { prefix, keys }) =>
      lineCount(await quorate(subject, 'export', '-', '--prefix', prefix, ...UNLIMITED)) === keys.length,
  },
  {
    name: 'quorate backup',
    ...reading,
    inputs: FILES,
    isAlone: true,
    keys: 'own',
    prepare: async (store, batches, subject) => {
      await (await subject.client()).keyspace('command-').clear()
      await putAll(store, batches)
    },
    call: async (subject, batch) => {
      await backUp(subject, batch)
      return statSync(fileOf(subject, batch, 'bak')).size > batch.keys.length * batch.key.length
    },
  },
  {
    name: 'quorate restore',
    ...writing,
    prepare: async (store, batches, subject) => {
      for (const batch of batches)
        await subject.once(`backup of ${batch.prefix}`, () =>
          putAll(store, [batch]).then(() => backUp(subject, batch)),
        )
    },
    call: (subject, batch) =>
      quorate(subject, 'restore', fileOf(subject, batch, 'bak'), ...UNLIMITED).then(() => true),
  },
  {
    name: 'quorate scan',
    ...reading,
    call: async (subject, { prefix, keys }) =>
      lineCount(await quorate(subject, 'scan', prefix, '-o', 'jsonl')) === keys.length,
  },
  {
    name: 'quorate del',
    yardstick: ['quorate get', 'getMany', 'setMany'],
    inputs: FILES,
    keys: 'removed',
    call: (subject, { prefix }) => quorate(subject, 'del', '--prefix', prefix, '--yes').then(() => true),
  },
]

/** The command copies from Redis to the `--redis` port, and then reads the keys again to compare them. */
const copy: Row<Subject> = {
  name: 'quorate copy',
  ...writing,
  yardstick: ['quorate get', 'setMany', 'getMany'],
  prepare: async (_, batches, subject) =>
    putAll(jsonStoreOf(await subject.redis('source', subject.otherRedisAddress)), batches),
  call: async (subject, { prefix }) => {
    const addresses = [subject.otherRedisAddress, subject.system.redisAddress]
    await quorate(subject, 'copy', ...addresses.map((address) => `redis://${address}`), '--prefix', prefix)
    return true
  },
}

export const commandJobs: readonly Job[] = [
  ...jobsOf('command', async (subject) => ({ ...storeOf(await subject.client()), api: subject }), rows),
  ...jobsOf('copy', async (subject) => ({ ...jsonStoreOf(await subject.redis()), api: subject }), [copy]),
].map((job) => ({ ...job, covers: [job.name] }))
