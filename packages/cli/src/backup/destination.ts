// The destination of a backup or export: either standard output, or a file that appears only once it is complete.
import { randomBytes } from 'node:crypto'
import { statSync } from 'node:fs'
import { type FileHandle, link, open, rename, rm } from 'node:fs/promises'
import path from 'node:path'
import { messageOf, systemErrorCode } from '@quorate/runtime'
import type { CliContext } from '../context.ts'
import { HintedError, UsageError } from '../exit-code.ts'

export interface BackupSink {
  write(bytes: Buffer): Promise<void>
  /** Makes the completed file visible under its final name. */
  finish(): Promise<void>
  /** Removes the partial file. Never rejects. */
  discard(): Promise<void>
}

/** @throws UsageError if the file already exists or standard output is a terminal. */
export async function openDestination(
  context: Pick<CliContext, 'outBytes' | 'drainOutput' | 'screen'>,
  file: string,
  isForced: boolean,
): Promise<BackupSink> {
  if (file !== '-') return openFileDestination(file, isForced)
  if (context.screen.outIsTerminal)
    throw new UsageError(
      'refusing to write a binary backup to a terminal',
      'specify a file, or pipe the output: quorate backup - | ...',
    )
  return outputDestination(context, 'backup')
}

/** `what` names the output in error messages, for example "backup". */
export function outputDestination(
  context: Pick<CliContext, 'outBytes' | 'drainOutput'>,
  what: string,
): BackupSink {
  return {
    write: async (bytes) => {
      context.outBytes(bytes)
      if (!(await context.drainOutput()))
        throw new HintedError(`standard output was closed before the ${what} was complete`)
    },
    finish: async () => undefined,
    discard: async () => undefined,
  }
}

/** @throws UsageError if the file already exists. */
export async function openFileDestination(file: string, isForced: boolean): Promise<BackupSink> {
  const found = statSync(file, { throwIfNoEntry: false })
  // Otherwise the final rename could replace a device such as /dev/null with a regular file.
  if (found?.isFile() === false)
    throw new UsageError(`${file} is not a regular file`, 'specify a file, or - for standard output')
  if (!isForced && found !== undefined) throw alreadyExistsError(file)
  // The temporary name is random, so that two concurrent commands never write to the same file.
  const tempFile = `${file}.${randomBytes(4).toString('hex')}.part`
  const handle = await withWriteError(tempFile, open(tempFile, 'wx', 0o600))
  return {
    write: (bytes) => withWriteError(tempFile, writeAll(handle, bytes)),
    finish: async () => {
      await withWriteError(tempFile, handle.sync())
      await handle.close()
      await withWriteError(file, publish(tempFile, file, isForced))
      await syncDirectory(path.dirname(file))
    },
    discard: async () => {
      await handle.close().catch(() => undefined)
      await rm(tempFile, { force: true }).catch(() => undefined)
    },
  }
}

async function writeAll(handle: FileHandle, bytes: Buffer): Promise<void> {
  for (let at = 0; at < bytes.length;) at += (await handle.write(bytes, at)).bytesWritten
}

/** Moves the temporary file to its final name. Unless `isForced` is set, a file created there in the meantime is not overwritten. */
async function publish(tempFile: string, file: string, isForced: boolean): Promise<void> {
  if (isForced) return rename(tempFile, file)
  try {
    await link(tempFile, file)
  } catch (error) {
    if (systemErrorCode(error) === 'EEXIST') throw alreadyExistsError(file)
    // Some file systems do not support hard links.
    return rename(tempFile, file)
  }
  await rm(tempFile)
}

/** A new file's name is durable only after its directory has been synced. */
async function syncDirectory(directory: string): Promise<void> {
  // Ignore errors, because Windows cannot open directories and persists file names without this sync.
  const handle = await open(directory, 'r').catch(() => null)
  await handle?.sync().catch(() => undefined)
  await handle?.close()
}

async function withWriteError<Result>(file: string, work: Promise<Result>): Promise<Result> {
  try {
    return await work
  } catch (error) {
    if (error instanceof HintedError) throw error
    const code = systemErrorCode(error)
    const hint =
      code === 'ENOSPC' || code === 'EDQUOT'
        ? 'the disk is full; free some space or write to another disk'
        : undefined
    throw new HintedError(`cannot write ${file}: ${messageOf(error)}`, hint)
  }
}

const alreadyExistsError = (file: string): UsageError =>
  new UsageError(`${file} already exists`, 'choose another file name, or add --force to overwrite it')
