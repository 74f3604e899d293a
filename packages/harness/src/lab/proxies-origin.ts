// Finds the process that owns a connection, by looking up its ports in Linux's socket table. This does not need root.
import { readdir, readFile, readlink } from 'node:fs/promises'

/** The index of the inode column, relative to the remote address column. */
const INODE_COLUMN = 7

/** The most recent read of the socket table, and the read that is queued after it. */
let reading: Promise<string> = Promise.resolve('')
let next: Promise<string> | null = null

/** Returns the pid among `processes` that owns the connection between the two ports on 127.0.0.1, or null if none does. */
export async function ownerOf(
  localPort: number,
  remotePort: number,
  processes: readonly number[],
): Promise<number | null> {
  const inode = inodeOf(await readTable(), localPort, remotePort)
  if (inode === null) return null
  for (const pid of processes) if (await holds(pid, `socket:[${inode}]`)) return pid
  return null
}

/**
 * Resolves with a copy of the socket table that is read after this call. Concurrent callers share one read, because a busy machine has
 * thousands of sockets, and a read per connection could not keep up with the nodes' dialling.
 */
function readTable(): Promise<string> {
  next ??= reading.then(() => {
    next = null
    reading = readFile('/proc/net/tcp', 'utf8')
    return reading
  })
  return next
}

/** Finds the socket's inode in a table that has the format described in proc_net(5). */
export function inodeOf(table: string, localPort: number, remotePort: number): string | null {
  const addresses = `${addressOf(localPort)} ${addressOf(remotePort)} `
  const at = table.indexOf(addresses)
  if (at < 0) return null
  const cells = table.slice(at + addresses.length, table.indexOf('\n', at)).split(/\s+/)
  return cells[INODE_COLUMN - 1] ?? null
}

/** Formats a port on 127.0.0.1 as it appears in the socket table. */
const addressOf = (port: number): string => `0100007F:${port.toString(16).toUpperCase().padStart(4, '0')}`

async function holds(pid: number, target: string): Promise<boolean> {
  const directory = `/proc/${pid}/fd`
  // Errors are ignored, because the process may exit or close a file while it is being inspected.
  const names = await readdir(directory).catch(() => [])
  const targets = await Promise.all(names.map((name) => readlink(`${directory}/${name}`).catch(() => '')))
  return targets.includes(target)
}
