/** How long a test waits for a condition. Vitest's default is one second, and a busy machine can stand still for longer. */
export const WAIT_MS = 30_000
