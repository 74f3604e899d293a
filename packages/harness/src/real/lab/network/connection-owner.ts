// Finds the process that owns a connection, by looking up its ports in Linux's socket table. This does not need root.
import { once } from 'node:events'
import { readdirSync, readlinkSync } from 'node:fs'
import { Worker } from 'node:worker_threads'

/** The index of the inode column, relative to the remote address column. */
const INODE_COLUMN = 7

/**
 * The kernel returns the table in pieces of 4 KiB, or 27 sockets, and `readFile` needs a turn of the event loop for each piece. Beside
 * thousands of sockets on a busy machine, that outlasts the timeout of a node's dial. This thread reads all pieces without a pause, and
 * without blocking the clients.
 */
const READER = `
  const { parentPort } = require('node:worker_threads')
  parentPort.on('message', () => parentPort.postMessage(require('node:fs').readFileSync('/proc/net/tcp', 'utf8')))`

let reader: Worker | undefined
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
  return processes.find((pid) => holds(pid, `socket:[${inode}]`)) ?? null
}

/**
 * Resolves with a copy of the socket table that is read after this call. Concurrent callers share one read, because a busy machine has
 * thousands of sockets, and a read per connection could not keep up with the nodes' dialling.
 */
function readTable(): Promise<string> {
  next ??= reading.then(() => {
    next = null
    reading = readInThread()
    return reading
  })
  return next
}

async function readInThread(): Promise<string> {
  reader ??= new Worker(READER, { eval: true, execArgv: [] })
  reader.ref()
  reader.postMessage('read', [])
  const [table] = (await once(reader, 'message')) as [string]
  reader.unref()
  return table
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

function holds(pid: number, target: string): boolean {
  const directory = `/proc/${pid}/fd`
  const names = unlessGone(() => readdirSync(directory)) ?? []
  return names.some((name) => unlessGone(() => readlinkSync(`${directory}/${name}`)) === target)
}

/** Returns null for an error, because the process may exit or close a file while it is being inspected. */
function unlessGone<Found>(read: () => Found): Found | null {
  try {
    return read()
  } catch {
    return null
  }
}
