import { DATA, type Machine } from './machine.ts'

/** Returns the format that an older release would find in the machine's `node.json`. */
export function formatOf({ disk }: Machine): string | undefined {
  const file = disk.disk.open(`${DATA}/node.json`)
  const text = Buffer.from(file.read(0, file.size())).toString()
  file.close()
  return /"format":\s*(\d+)/.exec(text)?.[1]
}
