// Where a backup or an export is written: a file that appears only once it is whole, or standard output.
import { randomBytes } from 'node:crypto'
import { statSync } from 'node:fs'
import { type FileHandle, link, open, rename, rm } from 'node:fs/promises'
import path from 'node:path'
import { messageOf, systemErrorCode } from '@quorate/runtime'
import type { CliContext } from '../context.ts'
import { HintedError, UsageError } from '../exit-code.ts'

export interface Destination {
  write(bytes: Buffer): Promise<void>
  /** Makes the file appear. */
  finish(): Promise<void>
  /** Leaves nothing behind. Never rejects. */
  discard(): Promise<void>
}

/** @throws UsageError if something is there already, or standard output is a terminal. */
export async function openDestination(
  context: Pick<CliContext, 'outBytes' | 'drainOutput' | 'screen'>,
  file: string,
  isForced: boolean,
): Promise<Destination> {
  if (file !== '-') return openFileDestination(file, isForced)
  if (context.screen.outIsTerminal)
    throw new UsageError(
      'refusing to write a binary backup to a terminal',
      'specify a file, or pipe the output: quorate backup - | ...',
    )
  return outputDestination(context, 'backup')
}

/** `what` is written, as an error names it. */
export function outputDestination(
  context: Pick<CliContext, 'outBytes' | 'drainOutput'>,
  what: string,
): Destination {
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

/** @throws UsageError if something is there already. */
export async function openFileDestination(file: string, isForced: boolean): Promise<Destination> {
  const found = statSync(file, { throwIfNoEntry: false })
  // A rename would put a file in the place of /dev/null.
  if (found?.isFile() === false)
    throw new UsageError(`${file} is not a regular file`, 'specify a file, or - for standard output')
  if (!isForced && found !== undefined) throw alreadyExistsError(file)
  // Each file has a name of its own for as long as it is not whole: two at a time would otherwise write into one file.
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

/** Gives the file its name, and replaces none that has come meanwhile. */
async function publish(tempFile: string, file: string, isForced: boolean): Promise<void> {
  if (isForced) return rename(tempFile, file)
  try {
    await link(tempFile, file)
  } catch (error) {
    if (systemErrorCode(error) === 'EEXIST') throw alreadyExistsError(file)
    // Some file systems have no second names.
    return rename(tempFile, file)
  }
  await rm(tempFile)
}

/** The name of a new file is on disk only once its directory is. */
async function syncDirectory(directory: string): Promise<void> {
  // Windows opens no directories, and keeps their names without that.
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
