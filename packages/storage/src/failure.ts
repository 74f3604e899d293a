// Names each failure of the disk. A failure that passes, or that is the system's, is never reported as damage, as another process's lock
// or as a read-only disk: nobody shall delete a good directory because of a message.
import { DiskError, isError, messageOf, systemErrorCode } from '@quorate/runtime'

/** The directory cannot be used as it is: other ids, a newer format, in use, or two parts that disagree. */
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

/** Texts of the system's errors in C libraries (glibc, musl, macOS), since LevelDB passes on the text alone. */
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

/** Errors after which a directory cannot be used until somebody changes something around it. */
const REFUSALS: ReadonlyMap<string, StorageRefusedError['code']> = new Map([
  ['LOCKED', 'IN_USE'],
  ['ENOSPC', 'NO_SPACE'],
  ['EDQUOT', 'NO_SPACE'],
  ['EROFS', 'READ_ONLY'],
  ['EACCES', 'READ_ONLY'],
  ['EPERM', 'READ_ONLY'],
  ['ENOLCK', 'NO_LOCKS'],
])

/** Errors that already carry their advice. */
const advised = new WeakSet<DiskError>()

/** Errors about the names in a directory, which do not mean that the system cannot serve them. */
const PATH_ERROR_CODES: ReadonlySet<string> = new Set(['ENOENT', 'ENOTDIR', 'EISDIR', 'EEXIST'])

/** Root may have been there: commands of earlier releases left files of root in the directory of a service. */
const OWNERSHIP_ADVICE =
  'This user cannot access the file. If root created it, make the service user the owner of the whole data directory (chown -R)'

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

/** True if the disk is full. A used-up quota counts as well. */
export function isDiskFullError(error: unknown): boolean {
  if (error instanceof StorageRefusedError) return isDiskFullError(error.cause)
  const code = failureCode(error)
  return code === 'ENOSPC' || code === 'EDQUOT'
}

/** Returns the system's code for the failure, also if LevelDB reports it; null if the system did not fail. */
function failureCode(error: unknown): string | null {
  const code = systemErrorCode(error)
  if (!isError(error) || code === null || !code.startsWith('LEVEL_')) return code
  // The text stands behind the last colon; before it there are paths, which may hold anything.
  const errno = CODES.get(error.message.slice(error.message.lastIndexOf(': ') + 2).toLowerCase())
  if (code === 'LEVEL_IO_ERROR') return errno ?? code
  if (code !== 'LEVEL_LOCKED') return null
  // "Already held by process" is LevelDB's own text; the other two are the answers of fcntl(2) when another process has the lock.
  if (errno === undefined || errno === 'EAGAIN' || errno === 'EACCES') return 'LOCKED'
  return errno === 'ENOSYS' || errno === 'ENOTSUP' || errno === 'EINVAL' ? 'ENOLCK' : errno
}

/** Returns the error for the person who starts a node: a refusal, or the system's code with advice. Other errors come back unchanged. */
export function classifyDiskError(error: unknown, message: string = messageOf(error)): unknown {
  if (error instanceof StorageRefusedError || (error instanceof DiskError && advised.has(error))) return error
  // A failed sync is an error without a code, so that it is not tried again; people learn why it failed.
  const code = failureCode(error) ?? (isError(error) ? failureCode(error.cause) : null)
  if (code === null) return error
  const advice = ADVICE.get(code)
  const text = advice === undefined ? message : `${message}. ${advice}`
  const refusal = REFUSALS.get(code)
  if (refusal !== undefined) return new StorageRefusedError(refusal, text, { cause: error })
  if (PATH_ERROR_CODES.has(code) || !/^(?:E[A-Z0-9]+|LEVEL_IO_ERROR)$/.test(code)) return error
  const keep = 'Keep the data directory: this error does not mean that it is damaged'
  const failure = new DiskError(code, `${text}. ${keep}`, { cause: error })
  advised.add(failure)
  return failure
}
