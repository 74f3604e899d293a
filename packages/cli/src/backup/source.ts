// The input of a restore or import: a file or standard input. Standard input is spooled to a temporary file, because it must be read twice.
import { randomBytes } from 'node:crypto'
import { type FileHandle, open, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { messageOf } from '@quorate/runtime'
import type { CliContext } from '../context.ts'
import { HintedError, UsageError } from '../exit-code.ts'
import { BackupReader } from './backup-reader.ts'
import { decompressed, MAGIC_BYTES } from './compression.ts'
import type { BackupItem } from './format.ts'

const CHUNK_BYTES = 1_048_576

export interface Source {
  readonly bytes: number
  close(): Promise<void>
  /**
   * Reads the items from the start of the file.
   * @throws BackupFileError as soon as damage is detected, which may be after the last item.
   */
  items(): AsyncGenerator<BackupItem>
}

export async function openSource(
  context: Pick<CliContext, 'inputChunks' | 'screen'>,
  file: string,
): Promise<Source> {
  const handle = await openRereadable(context, file, 'restore')
  const { size } = await handle.stat()
  return { bytes: size, close: () => handle.close(), items: () => readItems(handle) }
}

/** Opens a file, or standard input for `-`, so that it can be read more than once. `command` is used in an error hint. */
export async function openRereadable(
  context: Pick<CliContext, 'inputChunks' | 'screen'>,
  file: string,
  command: string,
): Promise<FileHandle> {
  if (file === '-' && context.screen.inIsTerminal)
    throw new UsageError(
      'standard input is a terminal',
      `specify a file, or pipe the input: ... | quorate ${command} -`,
    )
  try {
    return await (file === '-' ? spoolToTempFile(context.inputChunks()) : openNamed(file))
  } catch (error) {
    throw new HintedError(`cannot read ${file === '-' ? 'standard input' : file}: ${messageOf(error)}`)
  }
}

/** A pipe such as `<(zstd -dc quorate.bak.zst)` can only be read once, so it is spooled like standard input. */
async function openNamed(file: string): Promise<FileHandle> {
  const handle = await open(file, 'r')
  return (await handle.stat()).isFile() ? handle : spoolToTempFile(handle.createReadStream())
}

/** The whole input must be validated before anything is written, but a stream can only be read once. */
async function spoolToTempFile(chunks: AsyncIterable<Uint8Array>): Promise<FileHandle> {
  const name = path.join(tmpdir(), `quorate-input-${randomBytes(8).toString('hex')}`)
  const handle = await open(name, 'wx+', 0o600)
  // Unlink the file now. It stays readable through the handle, and is cleaned up however the process exits.
  await rm(name)
  try {
    for await (const chunk of chunks) await handle.writeFile(chunk)
    return handle
  } catch (error) {
    await handle.close()
    throw error
  }
}

async function* readItems(handle: FileHandle): AsyncGenerator<BackupItem> {
  const { bytesRead, buffer } = await handle.read(Buffer.alloc(MAGIC_BYTES), 0, MAGIC_BYTES, 0)
  const reader = new BackupReader()
  for await (const chunk of decompressed(buffer.subarray(0, bytesRead), readChunks(handle), CHUNK_BYTES))
    yield* reader.push(chunk)
  reader.end()
}

async function* readChunks(handle: FileHandle): AsyncGenerator<Buffer> {
  for (let at = 0; ;) {
    // Allocate a new buffer for each read, because decoded entries are views into it.
    const { bytesRead, buffer } = await handle.read(Buffer.allocUnsafeSlow(CHUNK_BYTES), 0, CHUNK_BYTES, at)
    if (bytesRead === 0) return
    at += bytesRead
    yield buffer.subarray(0, bytesRead)
  }
}
