// One of the two child processes of open-race.ts. It executes commands from stdin, and prints one line for each. It exits with its parent,
// because stdin then closes.
import { createRealRuntime } from '@quorate/runtime'
import { openLevelStateStore, openStorage, type Storage } from '@quorate/storage'
import { createInterface } from 'node:readline'
import { printLine } from '../../shared/command-line/output.ts'

const SEGMENT_BYTES = 64 * 1024
const GROUP = 1

let storage: Storage | null = null
let synced = noop
for await (const line of createInterface({ input: process.stdin })) {
  const [verb, moment, directory = ''] = line.split(' ')
  if (verb === 'open') {
    while (Date.now() < Number(moment));
    storage = await open(directory, () => synced()).catch((error: unknown) => {
      printLine(error instanceof Error && 'code' in error ? String(error.code) : String(error))
      return null
    })
    if (storage !== null) printLine(`open ${storage.replicas[0]?.log.hardState.currentTerm ?? 0}`)
  } else if (verb === 'write') {
    const done = new Promise<void>((resolve) => (synced = resolve))
    const replica = { group: GROUP, incarnation: 1 }
    storage?.log.append({ kind: 'created', ...replica, configuration: new Uint8Array(1) })
    storage?.log.append({ kind: 'hardState', ...replica, hardState: { currentTerm: 7, votedFor: null } })
    storage?.log.flush()
    await done
    printLine('written')
  } else {
    await storage?.close()
    storage = null
    printLine('closed')
  }
}
// Exit explicitly, because open storage would keep this process alive.
process.exit(0)

function open(directory: string, onSynced: () => void): Promise<Storage> {
  const network = { dial: refuse, listen: refuse }
  return openStorage({
    ...createRealRuntime({ network }),
    directory,
    name: 'n1',
    openStateStore: openLevelStateStore,
    segmentBytes: SEGMENT_BYTES,
    onSynced,
    onFailure: (error) => {
      throw error
    },
  })
}

function noop(): void {}

function refuse(): never {
  throw new Error('opening storage must not use the network')
}
