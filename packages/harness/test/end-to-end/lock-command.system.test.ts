// `quorate lock` beside util-linux's `flock`, in what a shell script can observe. The manual names each difference (docs/guide/locks.md).
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { type Cache, connect, type Watch } from '@quorate/client'
import { createNode } from '@quorate/node'
import { afterAll, beforeAll, describe, test } from 'vitest'
import { skipReasonFor } from '../../src/shared/os/debian-package.ts'
import { flockLocker, quorateLocker, runScript, type Script } from '../support/lock-scripts.ts'
import { INSTALL_MS_MAX, skipWithout } from '../support/skip.ts'

interface Situation extends Script {
  readonly name: string
  readonly seen: readonly string[]
  /** What the script observes with `flock`, if that differs. */
  readonly withFlock?: readonly string[]
  /** Debian packages, with a program of each. */
  readonly needs?: Readonly<Record<string, string>>
}

const LOCK = '"${LOCK[@]}"'
const QUORATE = '"${QUORATE[@]}"'
/** This package also stands for Linux, with its /proc and /dev/full. */
const linux = { 'util-linux': 'setsid' }
/** A shell that ends at a signal, while its worker goes on. */
const shellWithWorker = `sh -c 'worker; see shell goes on'`

const compared: readonly Situation[] = [
  {
    name: 'the exit code is the command’s exit code, and the lock is free at once',
    text: `${LOCK} sh -c 'look; exit 9'; see $?; look`,
    seen: ['held', '9', 'free'],
  },
  {
    name: 'a command that kills itself gives exit code 128 plus the signal number',
    text: `${LOCK} sh -c 'kill -9 $$'; see $?; look`,
    seen: ['137', 'free'],
  },
  {
    name: 'the command has the streams, other descriptors, the directory and the environment of its caller',
    needs: linux,
    text: `export QUORATE_EMPTY= QUORATE_QUOTED='"a"'; umask 027
      facts='env | grep -v -e ^_= -e ^QUORATE_LOCK_ -e ^SHLVL= | sort; pwd; umask'; sh -c "$facts" > direct
      printf 'a\\nb\\n' | { ${LOCK} sh -c "read x; echo \\$x; echo e >&2; echo 7 >&7; { $facts; } > locked" 2> err 7> seven; cat; } > out
      see $(cat out err seven; diff direct locked)`,
    seen: ['a b e 7'],
  },
  {
    name: 'a reader that closes the pipe ends the command by SIGPIPE',
    text: `${LOCK} yes | head -n 1; see \${PIPESTATUS[0]}; look`,
    seen: ['141', 'free'],
  },
  {
    name: 'an unwritable output does not change the exit code',
    needs: linux,
    text: `${LOCK} true > /dev/full; see $?`,
    seen: ['0'],
  },
  {
    name: 'a background process keeps the lock, but the wrapper exits and its output closes',
    text: `out=$(${LOCK} sh -c 'worker > /dev/null 2>&1 & exit 3' 2>&1); see $?; look; touch go; freed`,
    seen: ['3', 'held', 'worker ends', 'free'],
  },
  {
    name: 'a process in its own session and with another environment also keeps the lock',
    needs: linux,
    text: `${LOCK} sh -c 'env -i PATH="$PATH" SEEN="$SEEN" setsid worker & await begun'; see $?; look; touch go; freed`,
    seen: ['0', 'held', 'worker ends', 'free'],
  },
  {
    name: 'a daemon that closes its descriptors keeps the lock',
    text: `${LOCK} "$NODE" -e "child_process.spawn('bash', ['-c', 'exec worker 100>&-'], { detached: true, stdio: 'ignore' }).unref()"
      await begun; look; touch go; await ended; freed`,
    seen: ['held', 'worker ends', 'free'],
    withFlock: ['free', 'worker ends', 'free'],
  },
  {
    name: 'a descriptor that the background process has closed is not held open',
    needs: linux,
    text: `out=$(${LOCK} bash -c 'echo high >&30; worker 30>&- &' 30>&1 > /dev/null); see $out; look; touch go; freed`,
    seen: ['high', 'held', 'worker ends', 'free'],
  },
  {
    name: 'with --close a background process goes on without the lock',
    text: `"\${CLOSE[@]}" sh -c 'worker & look'; see $?; look; touch go; await ended`,
    seen: ['held', '0', 'free', 'worker ends'],
  },
  {
    name: 'a command that is missing or cannot be run gives an error exit code',
    text: `${LOCK} ./no-such-command; see $?; ${LOCK} ./main; see $?; look`,
    seen: ['127', '126', 'free'],
    withFlock: ['69', '69', 'free'],
  },
  {
    name: 'a held lock makes the wrapper fail, either at once or after its timeout',
    text: `ask hold; "\${BRIEFLY[@]}" see ran & "\${TRY[@]}" see ran; see $?; wait $!; see $?`,
    seen: ['75', '75'],
    withFlock: ['1', '1'],
  },
  {
    name: 'after SIGTERM to the process group the lock lasts until the worker has ended',
    text: `${LOCK} ${shellWithWorker} & await begun; kill -TERM -$!; await signalled; wait $!; see $?; look; touch go; freed`,
    seen: ['worker got TERM', '143', 'held', 'worker ends', 'free'],
  },
  {
    name: 'SIGTERM to the wrapper alone is passed on',
    terminal: true,
    text: `${LOCK} ${shellWithWorker} & await begun; kill -TERM $!; wait $!; status=$?
      [ "$FILE" ] || await signalled; see $status; look; touch go; freed`,
    seen: ['worker got TERM', '143', 'held', 'worker ends', 'free'],
    withFlock: ['143', 'held', 'worker ends', 'shell goes on', 'free'],
  },
  {
    name: 'SIGHUP to the wrapper alone is passed on',
    text: `${LOCK} worker & await begun; kill -HUP $!; [ "$FILE" ] || await signalled; touch go; await ended; wait $!; see $?`,
    seen: ['worker got HUP', 'worker ends', '0'],
    withFlock: ['worker ends', '129'],
  },
  {
    name: 'SIGKILL to the wrapper stops the job, which has the lock until it has ended',
    text: `${LOCK} worker & await begun; kill -KILL $!; [ "$FILE" ] || await signalled; look; touch go; freed`,
    seen: ['worker got TERM', 'held', 'worker ends', 'free'],
    withFlock: ['held', 'worker ends', 'free'],
  },
  {
    // SIGTERM follows SIGHUP on the same way, so the worker would have recorded a SIGHUP before it.
    name: 'under nohup a hang-up does not reach the job',
    text: `env -u _ nohup ${LOCK} worker & await begun; kill -HUP -$!; kill -TERM -$!; await signalled; touch go; freed`,
    seen: ['worker got TERM', 'worker ends', 'free'],
  },
  {
    name: 'under nohup from bash, SIGHUP to the wrapper alone does not reach the job',
    text: `nohup ${LOCK} worker & await begun; kill -HUP $!; kill -TERM -$!; await signalled; touch go; freed`,
    seen: ['worker got TERM', 'worker ends', 'free'],
  },
  {
    name: 'the command can prompt at the terminal',
    terminal: true,
    text: `press secret; ${LOCK} sh -c 'read -r x < /dev/tty; see $x' < /dev/null; see $?`,
    seen: ['secret', '0'],
  },
  {
    name: 'Ctrl-C ends the script around the command, and reaches the job once',
    terminal: true,
    text: `(await begun; press ^C) & trap : INT
      echo $(bash -c '"$@"; see script goes on' bash ${LOCK} "$NODE" -e "child_process.spawn('worker', { stdio: 'ignore' })")
      await signalled; touch go; await ended; freed`,
    seen: ['worker got INT', 'worker ends', 'free'],
  },
  {
    name: 'a command that handles Ctrl-C decides whether the script goes on',
    terminal: true,
    text: `(await begun; press ^C; await signalled; touch go) & trap : INT
      echo $(bash -c '"$@"; see script goes on' bash ${LOCK} worker); freed`,
    seen: ['worker got INT', 'worker ends', 'script goes on', 'free'],
    withFlock: ['worker got INT', 'worker ends', 'free'],
  },
  {
    name: 'Ctrl-Z stops the job, which keeps the lock',
    terminal: true,
    text: `mkfifo line; (await begun; press ^Z) &
      ${LOCK} sh -c 'exec 5<> line; : > begun; read -r x <&5; see $x'; see $?; echo resumed > line; look; fg; see $?; look`,
    seen: ['148', 'held', 'resumed', '0', 'free'],
  },
]

const own: readonly Situation[] = [
  {
    name: 'a lost lock stops every process of the job, and gives 76 even if the command exits 0',
    needs: linux,
    text: `${QUORATE} --ttl 15s -- sh -c 'setsid worker & trap "exit 0" TERM; wait' 2> err &
      await begun; ask break; await signalled; touch go; wait $!; see $?; see $(grep -o LOCK_LOST err)`,
    seen: ['worker got TERM', 'worker ends', '76', 'LOCK_LOST'],
  },
  {
    name: 'a lost lock stops a background process after the wrapper has exited',
    text: `${QUORATE} --ttl 15s -- sh -c 'worker &'; see $?; await begun; ask break; await signalled; touch go; await ended`,
    seen: ['0', 'worker got TERM', 'worker ends'],
  },
  {
    name: 'the wrapper stops the job if the keeper is killed',
    needs: { procps: 'ps' },
    text: `${LOCK} worker & await begun; kill -KILL $(keeper $!); await signalled; touch go; wait $!; see $?`,
    seen: ['worker got TERM', 'worker ends', '76'],
  },
  ...[false, true].map((busybox): Situation => ({
    // The keeper starts the watchdog before it passes a signal on.
    name: `the watchdog stops the job if wrapper and keeper are killed${busybox ? ', with BusyBox as sh' : ''}`,
    ...(busybox ? { busybox, needs: { procps: 'ps', busybox: 'busybox' } } : { needs: { procps: 'ps' } }),
    text: `${LOCK} worker & await begun; kill -INT -$!; await signalled; rm signalled
      keeper=$(keeper $!); kill -STOP $keeper; kill -KILL $! $keeper; await signalled; touch go; await ended`,
    seen: ['worker got INT', 'worker got TERM', 'worker ends'],
  })),
  {
    name: 'with BusyBox, a hang-up is distinguished from SIGHUP to the wrapper',
    busybox: true,
    needs: { busybox: 'busybox' },
    text: `${LOCK} worker & await begun; kill -HUP -$!; kill -TERM $!; await signalled; rm signalled; see next
      kill -HUP $!; await signalled; touch go; wait $!; see $?`,
    seen: ['worker got TERM', 'next', 'worker got HUP', 'worker ends', '0'],
  },
  {
    // The command's grandparent is the outer wrapper. `kill -0` finds a zombie too.
    name: 'nested locks leave no process behind, so the outer lock is free at once',
    needs: { procps: 'ps' },
    text: `inner=("\${LOCK[@]}"); inner[3]+=-inner
      ${LOCK} "\${inner[@]}" sh -c 'keeper $(ps -o ppid= -p $PPID) > pid'
      kill -0 $(cat pid); see $?; see $(wc -l < pid); look`,
    seen: ['1', '1', 'free'],
  },
  {
    // Only a parent that is no shell can tell exit code 143 from death by SIGTERM.
    name: 'a command that handles SIGTERM and exits 143 gives that exit code',
    text: `"$NODE" -e "child_process.spawn(process.argv[1], process.argv.slice(2)).on('exit', (...end) => console.log(...end))" \\
      ${LOCK} sh -c 'trap "exit 143" TERM; kill $PPID; while [ -e seen ]; do sleep 0.05; done' >> seen`,
    seen: ['143 null'],
  },
  {
    name: 'the certificate of --tls-ca may come from a descriptor',
    text: `"$NODE" -p 'tls.rootCertificates[0]' > ca.pem
      ${QUORATE} --timeout 1s --tls-ca /dev/stdin -- true < ca.pem 2> err; see $?; see $(grep -c PEM err)`,
    // The node has no TLS, so the command gets as far as connecting.
    seen: ['4', '0'],
  },
  {
    name: 'with --once only a command that has started uses up the period',
    text: `once() { ${QUORATE} --once 1h -- "$@"; see $?; }
      once ./no-such-command; ask hold; once see first; ask release; once sh -c 'see second; exit 127'; once see third`,
    seen: ['127', '75', 'second', '127', '0'],
  },
  {
    name: 'a signal ends the wait for the lock, and gives the period back',
    text: `ask hold; ${QUORATE} --once 1h --wait 1m -- see ran & until [ $(ask period) = true ]; do sleep 0.05; done
      kill -TERM $!; wait $!; see $?; see $(ask period); ask release; look`,
    seen: ['130', 'false', 'free'],
  },
  {
    name: 'a stopped waiter does not keep the lock, and runs when it is continued',
    text: `ask hold; ${QUORATE} --once 1h --wait 1m -- see ran & until [ $(ask period) = true ]; do sleep 0.05; done
      ask watch; kill -STOP $!; ask release; ask taken; freed; kill -CONT $!
      until grep -q ran seen; do sleep 0.05; done; freed`,
    seen: ['free', 'ran', 'free'],
  },
]

const root = mkdtempSync(path.join(tmpdir(), 'quorate-lock-command-'))
const node = createNode({ name: 'n1', dataDirectory: path.join(root, 'n1'), shards: 1, log: () => {} })
let cache: Cache
beforeAll(async () => {
  // In CI this installs what is missing. That blocks this process, so it must happen before the node and the scripts run.
  skipReasonFor(Object.assign({}, ...[...compared, ...own].map(packagesOf)))
  await node.start()
  cache = await connect(node.clientAddress, { timeout: 60_000 })
}, INSTALL_MS_MAX)
afterAll(async () => {
  await cache.close()
  await node.stop()
  rmSync(root, { recursive: true, force: true })
})

function packagesOf({ needs, terminal }: Situation): Record<string, string> {
  // The `script` of other systems has other flags, and comes without `setsid`.
  return { bash: 'bash', ...needs, ...(terminal ? { bsdutils: 'script', ...linux } : {}) }
}

describe.concurrent('quorate lock', { timeout: INSTALL_MS_MAX }, () => {
  for (const [index, situation] of [...compared, ...own].entries())
    test(`${index + 1}. ${situation.name}`, async (context) => {
      skipWithout(context, packagesOf(situation))
      const name = `lock-${index}`
      let watch: Watch | undefined
      const seen = await runScript(root, situation, quorateLocker(cache, node.clientAddress, name), {
        watch: () => (watch = cache.watch({ key: name })).ready,
        taken: async () => {
          for await (const { type } of watch ?? []) if (type === 'set') return
        },
        break: () => cache.del(name),
        period: async () => (await cache.get(`${name}:once`)) !== undefined,
      })
      context.expect(seen).toEqual(situation.seen)
    })
})

describe.concurrent('flock', { timeout: INSTALL_MS_MAX }, () => {
  for (const [index, situation] of compared.entries())
    test(`flock ${situation.withFlock === undefined ? 'agrees with' : 'differs from'} quorate lock: ${situation.name}`, async (context) => {
      skipWithout(context, { 'util-linux': 'flock' })
      skipWithout(context, packagesOf(situation))
      const seen = await runScript(root, situation, flockLocker(path.join(root, `lock-${index}`)))
      context.expect(seen).toEqual(situation.withFlock ?? situation.seen)
    })
})
