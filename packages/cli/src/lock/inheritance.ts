// Reconstructs the process state that the command of `quorate lock` should inherit from the caller, as far as it can still be detected
// after Node's start-up.
import { lstatSync, readdirSync, readlinkSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'
import type { Screen } from '../context.ts'

/**
 * Node resets an ignored SIGHUP before any code runs, so detect `nohup` through `_`, which bash and zsh set to the program that they
 * started.
 */
export const isUnderNohup = (environment: NodeJS.ProcessEnv, screen: Screen): boolean =>
  path.basename(environment['_'] ?? '') === 'nohup' && !screen.outIsTerminal

const OWNER_WRITE = 0o200

/**
 * Returns the inherited file descriptors above 2, such as the one from `3>log`. Call it before this process opens any files. It only works
 * on Linux.
 */
export function inheritedDescriptors(): number[] {
  const own = descriptorsOf('self')
  const ofParent = new Set(descriptorsOf(String(process.ppid)).map(({ target }) => target))
  // The event loop's own pipes have both ends open in this process. That is also true of the `make` job server pipe, but the parent process
  // has that pipe too.
  const isOfEventLoop = ({ target, isWritable }: Descriptor): boolean =>
    target.startsWith('anon_inode:') ||
    (target.startsWith('pipe:') &&
      !ofParent.has(target) &&
      own.some((other) => other.target === target && other.isWritable !== isWritable))
  return own.filter((descriptor) => descriptor.fd > 2 && !isOfEventLoop(descriptor)).map(({ fd }) => fd)
}

interface Descriptor {
  readonly fd: number
  readonly target: string
  readonly isWritable: boolean
}

function descriptorsOf(pid: string): Descriptor[] {
  const directory = `/proc/${pid}/fd`
  return orNone(() => readdirSync(directory)).flatMap((name) =>
    orNone(() => {
      const link = path.join(directory, name)
      const isWritable = (lstatSync(link).mode & OWNER_WRITE) !== 0
      return [{ fd: Number(name), target: readlinkSync(link), isWritable }]
    }),
  )
}

/** Ignores read errors, because /proc may not exist, and the descriptor used to list the directory is already closed. */
function orNone<T>(read: () => T[]): T[] {
  try {
    return read()
  } catch {
    return []
  }
}
