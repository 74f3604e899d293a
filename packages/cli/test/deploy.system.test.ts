// systemd itself reads the unit of docs/deploy.
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, test } from 'vitest'
import { INSTALL_MS_MAX, skipWithout } from '../../harness/test/skip.ts'
import { binPath } from '../src/bin-path.ts'

test(
  'systemd finds nothing wrong with the unit',
  (context) => {
    skipWithout(context, { systemd: 'systemd-analyze' })
    const directory = mkdtempSync(path.join(tmpdir(), 'quorate-unit-'))
    try {
      const unit = readFileSync(
        path.resolve(import.meta.dirname, '../../../docs/deploy/quorate.service'),
        'utf8',
      )
      const verify = (text: string, template = 'quorate.service', name = template) => {
        writeFileSync(path.join(directory, template), text)
        const args = ['verify', '--man=no', path.join(directory, name)]
        const { status, stdout, stderr } = spawnSync('systemd-analyze', args, { encoding: 'utf8' })
        return { status, said: `${stdout}${stderr}` }
      }
      // systemd finds an installed command by its name; here it needs the path.
      const installed = unit.replace(/^ExecStart=quorate /m, `ExecStart=${binPath} `)
      expect(installed).not.toBe(unit)
      expect(verify(installed)).toEqual({ status: 0, said: '' })
      expect(verify(installed.replace('StateDirectory=', 'StateDirectry=')).said).toContain('StateDirectry')
      // As docs/operations/settings.md makes it for several nodes on one machine.
      const many = installed
        .replace('--config /etc/quorate.yaml', '--config /etc/quorate/%i.yaml')
        .replace(/^StateDirectory=quorate$/m, '$&-%i')
      expect(many.match(/%i/g)).toHaveLength(2)
      expect(verify(many, 'quorate@.service', 'quorate@n4.service')).toEqual({ status: 0, said: '' })
    } finally {
      rmSync(directory, { recursive: true })
    }
  },
  INSTALL_MS_MAX,
)
