// Classifies disk errors. A transient or system-level failure is never reported as corruption, as another process's lock or as a read-only
// disk, because a misleading message could make an operator delete a healthy directory.
import process from 'node:process'
import { DiskError, isError, messageOf, systemErrorCode } from '@quorate/runtime'

/**
 * The data directory cannot be used, for example because it has different ids, has a newer format, is in use, or is internally
 * inconsistent.
 */
export class StorageRefusedError extends Error {
  override readonly name = 'StorageRefusedError'
  readonly code:
    | 'IN_USE'
    | 'WRONG_IDS'
    | 'NEWER_FORMAT'
    | 'DAMAGED'
    | 'READ_ONLY'
    | 'NO_SPACE'
    | 'NO_LOCKS'
    | 'LOG_ENDED'
  constructor(code: StorageRefusedError['code'], message: string, options?: ErrorOptions) {
    super(message, options)
    this.code = code
  }
}

/** Maps the error messages of C libraries (glibc, musl, macOS) to error codes, because LevelDB reports only the message. */
const CODES: ReadonlyMap<string, string> = new Map([
  ['no space left on device', 'ENOSPC'],
  ['disk quota exceeded', 'EDQUOT'],
  ['disc quota exceeded', 'EDQUOT'],
  ['quota exceeded', 'EDQUOT'],
  ['read-only file system', 'EROFS'],
  ['permission denied', 'EACCES'],
  ['operation not permitted', 'EPERM'],
  ['resource temporarily unavailable', 'EAGAIN'],
  ['no locks available', 'ENOLCK'],
  ['function not implemented', 'ENOSYS'],
  ['invalid argument', 'EINVAL'],
  ['operation not supported', 'ENOTSUP'],
  ['not supported', 'ENOTSUP'],
  ['too many open files in system', 'ENFILE'],
  ['too many open files', 'EMFILE'],
  ['no file descriptors available', 'EMFILE'],
  ['cannot allocate memory', 'ENOMEM'],
  ['out of memory', 'ENOMEM'],
  ['input/output error', 'EIO'],
  ['i/o error', 'EIO'],
  ['stale file handle', 'ESTALE'],
  ['stale nfs file handle', 'ESTALE'],
  ['too many levels of symbolic links', 'ELOOP'],
  ['symbolic link loop', 'ELOOP'],
  ['no such file or directory', 'ENOENT'],
  ['not a directory', 'ENOTDIR'],
  ['is a directory', 'EISDIR'],
])

/** Errors that make the directory unusable until an operator fixes its environment. */
const REFUSALS: ReadonlyMap<string, StorageRefusedError['code']> = new Map([
  ['LOCKED', 'IN_USE'],
  ['ENOSPC', 'NO_SPACE'],
  ['EDQUOT', 'NO_SPACE'],
  ['EROFS', 'READ_ONLY'],
  ['EACCES', 'READ_ONLY'],
  ['EPERM', 'READ_ONLY'],
  ['ENOLCK', 'NO_LOCKS'],
])

/** Errors whose message already includes advice for the operator. */
const advised = new WeakSet<DiskError>()

/** Errors caused by a missing or conflicting path, rather than by a failure of the system. */
const PATH_ERROR_CODES: ReadonlySet<string> = new Set(['ENOENT', 'ENOTDIR', 'EISDIR', 'EEXIST'])

/** Commands of earlier releases, when run as root, left root-owned files in the service's data directory. */
const OWNERSHIP_ADVICE =
  'This user cannot access the file. If root created it, make the service user the owner of the whole data directory (chown -R)'

/** Windows refuses to sync a directory, with EPERM, whoever owns it. */
const WINDOWS_ADVICE =
  'A node cannot run on Windows itself: run it in WSL 2, with its data in the Linux file system, or in a container'

const ADVICE: ReadonlyMap<string, string> = new Map([
  ['EDQUOT', 'The disk quota is used up'],
  ['EACCES', OWNERSHIP_ADVICE],
  ['EPERM', OWNERSHIP_ADVICE],
  [
    'ENOLCK',
    'File locks are required to keep other processes out: enable them for this mount, or use ext4 or XFS',
  ],
  ['EMFILE', 'This process has too many open files: raise its limit (ulimit -n, LimitNOFILE=)'],
  ['ENFILE', 'The system has too many open files: raise its limit (fs.file-max)'],
  ['ENOMEM', 'The system is out of memory'],
  ['EIO', 'The disk or its connection has failed: check the system log'],
  ['ESTALE', 'The file server no longer recognizes the directory: remount it'],
  ['ELOOP', 'The path contains a loop of symbolic links'],
])

/** Returns true if the error means that the disk is full or the disk quota is exhausted. */
export function isDiskFullError(error: unknown): boolean {
  if (error instanceof StorageRefusedError) return isDiskFullError(error.cause)
  const code = failureCode(error)
  return code === 'ENOSPC' || code === 'EDQUOT'
}

/** Returns the system error code, including for errors reported through LevelDB. Returns null if this is not a system error. */
export function failureCode(error: unknown): string | null {
  const code = systemErrorCode(error)
  if (!isError(error) || code === null || !code.startsWith('LEVEL_')) return code
  // The system's message follows the last colon. The text before it contains paths, which could contain anything.
  const errno = CODES.get(error.message.slice(error.message.lastIndexOf(': ') + 2).toLowerCase())
  if (code === 'LEVEL_IO_ERROR') return errno ?? code
  if (code !== 'LEVEL_LOCKED') return null
  // An unrecognized message is LevelDB's own "Already held by process". fcntl(2) returns EAGAIN or EACCES if another process holds the
  // lock.
  if (errno === undefined || errno === 'EAGAIN' || errno === 'EACCES') return 'LOCKED'
  return errno === 'ENOSYS' || errno === 'ENOTSUP' || errno === 'EINVAL' ? 'ENOLCK' : errno
}

/**
 * Converts a system error into an error for the operator: a `StorageRefusedError`, or a `DiskError` with advice. Other errors are returned
 * unchanged.
 */
export function classifyDiskError(error: unknown, message: string = messageOf(error)): unknown {
  if (error instanceof StorageRefusedError || (error instanceof DiskError && advised.has(error))) return error
  // A failed sync is wrapped in an error without a code, to prevent retries. Use its cause, so that the operator still sees the reason.
  const code = failureCode(error) ?? (isError(error) ? failureCode(error.cause) : null)
  if (code === null) return error
  const advice = code === 'EPERM' && process.platform === 'win32' ? WINDOWS_ADVICE : ADVICE.get(code)
  const text = advice === undefined ? message : `${message}. ${advice}`
  const refusal = REFUSALS.get(code)
  if (refusal !== undefined) return new StorageRefusedError(refusal, text, { cause: error })
  if (PATH_ERROR_CODES.has(code) || !/^(?:E[A-Z0-9]+|LEVEL_IO_ERROR)$/.test(code)) return error
  const keep = 'Keep the data directory: this error does not mean that it is damaged'
  const failure = new DiskError(code, `${text}. ${keep}`, { cause: error })
  advised.add(failure)
  return failure
}
