// Reconstructs the process state that the command of `quorate lock` should inherit from the caller, as far as it can still be detected
// after Node's start-up.
import { lstatSync, readdirSync, readlinkSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'
import type { Screen } from '../context.ts'

/**
 * Detects `nohup` through the `_` variable, which bash and zsh set to the program that they started. The ignored SIGHUP itself cannot be
 * detected, because Node resets it before any code runs.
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
  // Recognize the event loop's own pipes: both ends are open in this process, and the parent does not have them. The second condition rules
  // out the job server pipe of `make`.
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
