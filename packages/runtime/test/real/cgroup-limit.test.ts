// The memory limit of a cgroup's parents, in file trees as Linux shows them.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { findCgroupLimit } from '../../src/real/cgroup-limit.ts'

const GIB = 2 ** 30
const V2 = '30 23 0:26 / /sys/fs/cgroup rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate'
const v1 = (root: string): string =>
  [
    '31 25 0:27 / /sys/fs/cgroup/unified rw shared:5 - cgroup2 cgroup2 rw',
    `35 25 0:29 ${root} /sys/fs/cgroup/cpu rw - cgroup cgroup rw,cpu,cpuacct`,
    `36 25 0:30 ${root} /sys/fs/cgroup/memory rw shared:15 - cgroup cgroup rw,memory`,
  ].join('\n')
const stat = (bytes: number): string =>
  `rss 4096\nhierarchical_memory_limit ${bytes}\nhierarchical_memsw_limit 1`

function treeOf(cgroup: string, mounts: string, groups: Record<string, number | string>) {
  const root = mkdtempSync(path.join(tmpdir(), 'quorate-cgroup-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const write = (name: string, text: number | string): void => {
    mkdirSync(path.dirname(path.join(root, name)), { recursive: true })
    writeFileSync(path.join(root, name), `${text}\n`)
  }
  write('proc/self/cgroup', cgroup)
  write('proc/self/mountinfo', `22 1 8:1 / / rw - ext4 /dev/sda1 rw\n${mounts}`)
  for (const [name, text] of Object.entries(groups)) write(`sys/fs/cgroup/${name}`, text)
  return { limit: findCgroupLimit(root), write }
}

const limitIn = (...tree: Parameters<typeof treeOf>): number => treeOf(...tree).limit()

test('under cgroup v2, the lowest limit of the cgroup and its parents applies, and limits of siblings do not', () => {
  const groups = {
    'a.slice/memory.max': 4 * GIB,
    'a.slice/b.slice/memory.max': GIB,
    'a.slice/b.slice/other.service/memory.max': 1_000,
    'a.slice/b.slice/q:1.service/memory.max': 'max',
  }
  const own = '0::/a.slice/b.slice/q:1.service'
  expect(limitIn(own, V2, groups)).toBe(GIB)
  expect(limitIn(own, V2, { ...groups, 'a.slice/memory.high': GIB / 2 })).toBe(GIB / 2)
  expect(limitIn(own, V2, { ...groups, 'a.slice/b.slice/q:1.service/memory.max': GIB / 4 })).toBe(GIB / 4)
})

test('under cgroup v2, a container finds its own limit at the mount point', () => {
  expect(limitIn('0::/', V2, { 'memory.max': GIB })).toBe(GIB)
  expect(limitIn('0::/init.scope', V2, { 'memory.max': GIB, 'init.scope/memory.max': 'max' })).toBe(GIB)
})

test('under cgroup v1, the hierarchical limit applies, on a host and in a container that cannot see its parents', () => {
  const own = '9:memory:/ecs/task/web\n4:cpu,cpuacct:/elsewhere\n0::/'
  expect(limitIn(own, v1('/'), { 'memory/ecs/task/web/memory.stat': stat(GIB) })).toBe(GIB)
  expect(limitIn(own, v1('/ecs/task/web'), { 'memory/memory.stat': stat(GIB) })).toBe(GIB)
  const escaped = v1(String.raw`/my\134x2dapp.slice`)
  expect(limitIn(String.raw`9:memory:/my\x2dapp.slice`, escaped, { 'memory/memory.stat': stat(GIB) })).toBe(
    GIB,
  )
})

test('no memory limit is found if the cgroup files are missing, say `max` or belong to another cgroup', () => {
  expect(findCgroupLimit(path.join(tmpdir(), 'no such directory'))()).toBe(Infinity)
  expect(limitIn('0::/a', V2, { 'a/memory.max': 'max', 'a/memory.high': 'max' })).toBe(Infinity)
  expect(limitIn('0::/../other', V2, { 'memory.max': GIB })).toBe(Infinity)
  expect(limitIn('9:memory:/mine', v1('/other'), { 'memory/memory.stat': stat(GIB) })).toBe(Infinity)
})

test('a cgroup limit that is raised while the process runs takes effect', () => {
  const { limit, write } = treeOf('0::/', V2, { 'memory.max': GIB })
  expect(limit()).toBe(GIB)
  write('sys/fs/cgroup/memory.max', 2 * GIB)
  expect(limit()).toBe(2 * GIB)
})
