// Recovers what the caller of `quorate lock` meant its command to inherit, as far as Node's start-up has left traces of it.
import { lstatSync, readdirSync, readlinkSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'
import type { Screen } from '../context.ts'

/** Node resets an ignored SIGHUP before any code runs. Bash and zsh leave a trace: `_` names the program that they started. */
export const isUnderNohup = (environment: NodeJS.ProcessEnv, screen: Screen): boolean =>
  path.basename(environment['_'] ?? '') === 'nohup' && !screen.outIsTerminal

const OWNER_WRITE = 0o200

/**
 * Returns the descriptors above 2 that this process was started with, as in `3>log`. Call it before this process opens
 * anything. Only Linux lists them.
 */
export function inheritedDescriptors(): number[] {
  const own = descriptorsOf('self')
  const ofParent = new Set(descriptorsOf(String(process.ppid)).map(({ target }) => target))
  // The event loop holds both ends of its pipes. So do we with the job server of `make`, but then our parent has that pipe too.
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

/** There may be no /proc, and the descriptor that listed the directory is closed by now. */
function orNone<T>(read: () => T[]): T[] {
  try {
    return read()
  } catch {
    return []
  }
}
