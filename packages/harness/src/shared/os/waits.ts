// Keeps the list of what this process waits for, so that a run that stands still can say why.

const ANNOUNCE_EVERY_MS = 10_000

interface Wait {
  readonly what: string
  readonly sinceMs: number
}

/** In the order in which the waits began. */
const waits = new Set<Wait>()
let announcer: NodeJS.Timeout | undefined

/** Awaits `work`. `what` completes the sentence "waiting until ...". */
export async function waitingUntil<Result>(what: string, work: Result | Promise<Result>): Promise<Result> {
  const wait = { what, sinceMs: performance.now() }
  waits.add(wait)
  try {
    return await work
  } finally {
    waits.delete(wait)
  }
}

/** From now on, prints the open waits after every ten seconds without output. */
export function announceWaits(print: (text: string) => void): void {
  const announce = (): void => {
    const open = [...waits].filter(({ what }, at, all) => all.findIndex((one) => one.what === what) === at)
    const parts = open.map(
      ({ what, sinceMs }) => `until ${what} (${((performance.now() - sinceMs) / 1_000).toFixed(0)} s)`,
    )
    if (parts.length > 0) print(`waiting ${parts.join(', and ')}`)
  }
  announcer = setInterval(announce, ANNOUNCE_EVERY_MS).unref()
}

/** Restarts the ten seconds, because the run has just printed something. */
export function postponeAnnouncement(): void {
  announcer?.refresh()
}
