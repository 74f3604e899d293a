// Says why moves wait, for the terminal and the dashboard.

/** The reason for a pause begins with its own label. */
export const blockedText = (waits: string): string =>
  waits.startsWith('paused: ') ? waits : `blocked: ${waits}`
