// Reads the optional first line of a script, such as `#!lua flags=no-writes`.

const FLAGS = new Set(['no-writes', 'allow-oom', 'allow-stale', 'no-cluster', 'allow-cross-slot-keys'])

type Shebang =
  | { readonly flags: ReadonlySet<string> | null; readonly body: Buffer }
  | { readonly error: string }

/** Returns the flags that a script declares, or `null` if it has no valid shebang. */
export function scriptFlags(source: Buffer): ReadonlySet<string> | null {
  const shebang = parseShebang(source)
  return 'error' in shebang ? null : shebang.flags
}

export function parseShebang(source: Buffer): Shebang {
  if (source[0] !== 0x23 || source[1] !== 0x21) return { flags: null, body: source }
  const end = source.indexOf('\n')
  if (end < 0) return { error: 'ERR Invalid script shebang' }
  const [engine, ...options] = source.toString('latin1', 0, end).trim().split(/\s+/)
  if (engine !== '#!lua') return { error: `ERR Unexpected engine in script shebang: ${engine}` }
  const flags = new Set<string>()
  for (const option of options) {
    if (!option.startsWith('flags=')) return { error: `ERR Unknown lua shebang option: ${option}` }
    if (option === 'flags=') continue
    for (const flag of option.slice('flags='.length).split(',')) {
      if (!FLAGS.has(flag)) return { error: `ERR Unexpected flag in script shebang: ${flag}` }
      flags.add(flag)
    }
  }
  // The line break stays, so that errors name the right line.
  return { flags, body: source.subarray(end) }
}
