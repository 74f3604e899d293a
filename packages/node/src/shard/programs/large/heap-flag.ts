// Finds the flag of Node that sets the heap limit of every thread, whatever a worker's `resourceLimits` say.
//
// If such a flag is set, the error for a full heap names it, because more memory would not help.

/** In the order of their precedence. V8 also accepts underscores, and a single dash. */
const FLAGS = ['max-old-space-size-percentage', 'max-old-space-size', 'max-heap-size']

/** Returns the flag with its value and its origin, or null if there is none. The command line overrides `NODE_OPTIONS`. */
export function findHeapFlag(execArgv: readonly string[], nodeOptions = ''): string | null {
  const sources = [
    [execArgv.join(' '), ''],
    [nodeOptions.replaceAll('"', ''), ' in NODE_OPTIONS'],
  ] as const
  for (const name of FLAGS) {
    const pattern = new RegExp(`(?:^|\\s)--?${name.replaceAll('-', '[-_]')}[= ]([\\d.]+)`, 'g')
    const [given] = sources.flatMap(([text, origin]) =>
      Array.from(text.matchAll(pattern), ([, value]) => ({ value, origin })).slice(-1),
    )
    // A value of 0 restores the default.
    if (given !== undefined && Number(given.value) > 0) return `--${name}=${given.value}${given.origin}`
  }
  return null
}
