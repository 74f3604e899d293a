// Each failure gets a name of its own, and only damage is called damage.
import { DiskError } from '@quorate/runtime'
import os from 'node:os'
import process from 'node:process'
import { expect, onTestFinished, test } from 'vitest'
import { isDiskFullError, classifyDiskError, StorageRefusedError } from '../src/failure.ts'
import { classifyDatabaseError } from '../src/state/leveldb/database.ts'

/** Makes an error as classic-level does: a code, and the text of the C library behind the path. */
function ofLevel(code: string, text: string): Error {
  const cause = Object.assign(new Error(`IO error: /data/no space left on device: ${text}`), { code })
  return Object.assign(new Error('Database failed to open', { cause }), { code: 'LEVEL_DATABASE_NOT_OPEN' })
}

const IO = 'LEVEL_IO_ERROR'
const LOCK = 'LEVEL_LOCKED'

test.each([
  [IO, 'No space left on device', 'NO_SPACE'],
  [IO, 'Disk quota exceeded', 'NO_SPACE'],
  [IO, 'Quota exceeded', 'NO_SPACE'],
  [IO, 'Read-only file system', 'READ_ONLY'],
  [IO, 'Permission denied', 'READ_ONLY'],
  [IO, 'Too many open files', 'EMFILE'],
  [IO, 'No file descriptors available', 'EMFILE'],
  [IO, 'Too many open files in system', 'ENFILE'],
  [IO, 'Cannot allocate memory', 'ENOMEM'],
  [IO, 'Out of memory', 'ENOMEM'],
  [IO, 'Input/output error', 'EIO'],
  [IO, 'I/O error', 'EIO'],
  [IO, 'Stale file handle', 'ESTALE'],
  [IO, 'Something that nobody has heard of', IO],
  // CURRENT names a manifest that does not exist.
  [IO, 'No such file or directory', 'DAMAGED'],
  ['LEVEL_CORRUPTION', 'no meta-nextfile entry in descriptor', 'DAMAGED'],
  [LOCK, 'Resource temporarily unavailable', 'IN_USE'],
  [LOCK, 'Permission denied', 'IN_USE'],
  [LOCK, 'already held by process', 'IN_USE'],
  [LOCK, 'No locks available', 'NO_LOCKS'],
  [LOCK, 'Function not implemented', 'NO_LOCKS'],
  [LOCK, 'Input/output error', 'EIO'],
])('the LevelDB error %s "%s" is classified as %s', (code, text, expectedCode) => {
  const refusal = classifyDatabaseError('the state store cannot be opened', ofLevel(code, text))
  expect(refusal).toMatchObject({ code: expectedCode, message: expect.stringContaining(text) })
  expect(isDiskFullError(refusal)).toBe(expectedCode === 'NO_SPACE')
  expect(classifyDiskError(refusal)).toBe(refusal)
  // For a failure that passes, the text says to keep the directory.
  expect(String(refusal).includes('Keep the data directory')).toBe(refusal instanceof DiskError)
})

test('an error that Node has no name for is classified by its errno', () => {
  const error = Object.assign(new Error('Unknown system error -122'), {
    code: 'Unknown system error -122',
    errno: -os.constants.errno.EDQUOT,
  })
  expect(isDiskFullError(error)).toBe(true)
  expect(classifyDiskError(error)).toMatchObject({ code: 'NO_SPACE' })
})

test('classifyDiskError returns an error unchanged if it is not a system error', () => {
  const dead = new DiskError('CRASHED', 'the process is dead')
  const last = new StorageRefusedError('NO_SPACE', 'the log has reached its last segment number')
  for (const error of [
    dead,
    last,
    new RangeError('x'),
    Object.assign(new Error('x'), { code: 'ERR_X' }),
    'x',
  ])
    expect(classifyDiskError(error)).toBe(error)
  expect(isDiskFullError(last)).toBe(false)
})

test.each([
  ['linux', 'chown -R'],
  ['win32', 'WSL 2'],
])('on %s, the advice for a refused sync of a directory is %s', (platform, advice) => {
  const real = process.platform
  onTestFinished(() => void Object.defineProperty(process, 'platform', { value: real }))
  Object.defineProperty(process, 'platform', { value: platform })
  const { message } = classifyDiskError(
    new DiskError('EPERM', 'fsync data: operation not permitted'),
  ) as Error
  expect(message.match(/chown -R|WSL 2/g)).toEqual([advice])
})
