// systemd itself reads the units of docs/deploy.
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, test } from 'vitest'
import { INSTALL_MS_MAX, skipWithout } from '../../../harness/test/support/skip.ts'
import { binPath } from '../../src/bin-path.ts'

test.for([
  ['quorate.service', 'quorate.service'],
  ['quorate@.service', 'quorate@01.service'],
] as const)('systemd-analyze finds no error in %s', { timeout: INSTALL_MS_MAX }, ([file, name], context) => {
  skipWithout(context, { systemd: 'systemd-analyze' })
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-unit-'))
  try {
    const unit = readFileSync(path.resolve(import.meta.dirname, '../../../../docs/deploy', file), 'utf8')
    const verify = (text: string) => {
      writeFileSync(path.join(directory, file), text)
      const args = ['verify', '--man=no', path.join(directory, name)]
      const { status, stdout, stderr } = spawnSync('systemd-analyze', args, { encoding: 'utf8' })
      return { status, said: `${stdout}${stderr}` }
    }
    // systemd finds an installed command by its name; here it needs the path.
    const installed = unit.replace(/^ExecStart=quorate /m, `ExecStart=${binPath} `)
    expect(installed).not.toBe(unit)
    expect(verify(installed)).toEqual({ status: 0, said: '' })
    expect(verify(installed.replace('StateDirectory=', 'StateDirectry=')).said).toContain('StateDirectry')
  } finally {
    rmSync(directory, { recursive: true })
  }
})
