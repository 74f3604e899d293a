// Runs Chromium without a window.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { reboundHost } from './web-page.ts'

const chromium = '/usr/bin/chromium'
/** With a program of each. The runs that use a browser set up a network of their own with `ip`. */
export const browserPackages: Readonly<Record<string, string>> = { chromium, iproute2: 'ip' }

const running = new Set<ChildProcess>()
process.on('exit', () => {
  for (const child of running) killBrowser(child)
})

/** A page that has not reported by then will not report. */
const VISIT_TIMEOUT_MS = 30_000

/** Starts a browser that keeps all it has in `profile`, and ends with this process at the latest. */
export function startBrowser(profile: string, url: string): ChildProcess {
  const child = spawn(
    chromium,
    [
      '--headless=new',
      // Chromium has no sandbox for root, and the page is the test's own.
      '--no-sandbox',
      '--no-first-run',
      '--disable-background-networking',
      '--disable-gpu',
      // Without a debugging port the browser ends once the page is loaded.
      '--remote-debugging-port=0',
      `--user-data-dir=${profile}`,
      `--host-resolver-rules=MAP ${reboundHost} 127.0.0.1`,
      url,
    ],
    // A process group of its own, as the browser has many processes.
    { stdio: 'ignore', detached: true },
  )
  running.add(child)
  child.once('exit', () => running.delete(child))
  return child
}

/** Opens a page, and closes the browser when `done` has settled. Settles as `done` does. */
export async function visit<T>(url: string, directory: string, done: Promise<T>): Promise<T> {
  const child = startBrowser(path.join(directory, 'browser'), url)
  const exit = once(child, 'exit')
  const early = exit.then(([code]) => {
    throw new Error(`the browser exited with ${String(code)}`)
  })
  try {
    return await Promise.race([done, early, visitTimeout()])
  } finally {
    killBrowser(child)
    await exit
  }
}

async function visitTimeout(): Promise<never> {
  await sleep(VISIT_TIMEOUT_MS, undefined, { ref: false })
  throw new Error(`the page did not report back within ${VISIT_TIMEOUT_MS} ms`)
}

export function killBrowser({ pid, exitCode, signalCode }: ChildProcess): void {
  if (pid !== undefined && exitCode === null && signalCode === null) process.kill(-pid, 'SIGKILL')
}
