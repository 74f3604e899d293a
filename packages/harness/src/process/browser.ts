// Runs headless Chromium.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { reboundHost } from './web-page.ts'

const chromium = '/usr/bin/chromium'
/** The required Debian packages, each with a program that it installs. Browser runs need `ip` to set up their network namespace. */
export const browserPackages: Readonly<Record<string, string>> = { chromium, iproute2: 'ip' }

const running = new Set<ChildProcess>()
process.on('exit', () => {
  for (const child of running) killBrowser(child)
})

/** How long to wait for a page to report its result. */
const VISIT_TIMEOUT_MS = 30_000

/** Starts a browser that stores all its data in the `profile` directory. It is killed when this process exits. */
export function startBrowser(profile: string, url: string): ChildProcess {
  const child = spawn(
    chromium,
    [
      '--headless=new',
      // Chromium's sandbox does not work for root. Disabling it is safe, because the browser only loads the test's own page.
      '--no-sandbox',
      '--no-first-run',
      '--disable-background-networking',
      '--disable-gpu',
      // Without a debugging port, the browser would exit as soon as the page has loaded.
      '--remote-debugging-port=0',
      `--user-data-dir=${profile}`,
      `--host-resolver-rules=MAP ${reboundHost} 127.0.0.1`,
      url,
    ],
    // Use a separate process group, so that all the browser's processes can be killed together.
    { stdio: 'ignore', detached: true },
  )
  running.add(child)
  child.once('exit', () => running.delete(child))
  return child
}

/** Opens a page, waits for `done` to settle, and closes the browser. Returns the result of `done`. */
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
