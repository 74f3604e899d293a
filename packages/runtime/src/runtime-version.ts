// The versions of Node, Deno and Bun that may run a node or a client (docs/operations/start.md, "Platforms and Node versions").
//
// An older runtime may seem to work. On Deno 2.8, for example, `readv` returns wrong bytes, so a node would quarantine its healthy replicas.
// On Node 20 the Keyv adapter throws a TypeError that Keyv swallows, so a deletion would report success and leave the value.

/** The part of `process.versions` that names the runtime. Deno and Bun also report the version of Node that they imitate. */
export interface RuntimeVersions {
  readonly node: string
  readonly deno?: string | undefined
  readonly bun?: string | undefined
}

/** Returns why this runtime must not run Quorate, or null if it may. `nodeMin` is the oldest version of Node that the caller accepts. */
export function runtimeRefusal({ node, deno, bun }: RuntimeVersions, nodeMin: string = '26'): string | null {
  if (deno !== undefined) return isBefore(deno, '2.9') ? refusal('Deno 2.9 or newer', deno) : null
  if (bun !== undefined) return isBefore(bun, '1.5') ? refusal('Bun 1.5 or newer', bun) : null
  return isBefore(node, nodeMin) ? refusal(`Node ${nodeMin} or newer`, node) : null
}

function isBefore(version: string, other: string): boolean {
  const [major = 0, minor = 0] = version.split('.').map(Number)
  const [otherMajor = 0, otherMinor = 0] = other.split('.').map(Number)
  return major === otherMajor ? minor < otherMinor : major < otherMajor
}

const refusal = (needed: string, version: string): string => `Quorate needs ${needed}: this is ${version}`
