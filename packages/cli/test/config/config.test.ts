import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { openTerminal } from '../support/fake-cache.ts'

let directory: string
let file: string
beforeEach(() => {
  directory = mkdtempSync(path.join(tmpdir(), 'quorate-config-'))
  file = path.join(directory, 'q.yaml')
})
afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(directory, { recursive: true })
})

interface Printed {
  readonly setting: string
  readonly value: unknown
  readonly source: string
}

/** Returns what `config print` says of the settings, by their names. */
async function print(...args: string[]): Promise<Record<string, Printed>> {
  const { code, out, err } = await openTerminal().type('config', 'print', ...args, '-o', 'json')
  expect({ code, err }).toEqual({ code: 0, err: '' })
  return Object.fromEntries((JSON.parse(out) as Printed[]).map((one) => [one.setting, one]))
}

async function refused(text: string, ...args: string[]): Promise<string> {
  writeFileSync(file, text)
  const { code, out, err } = await openTerminal().type('config', 'print', 'serve', '--config', file, ...args)
  expect({ code, out }, err).toEqual({ code: 2, out: '' })
  return err.replaceAll(file, 'FILE')
}

describe('settings', () => {
  test.each(['-----BEGIN PRIVATE KEY-----\nsecret', 'secret'.repeat(20)])(
    'a key in the place of a path is not printed (%#)',
    async (key) => {
      vi.stubEnv('QUORATE_TLS_KEY', key)
      const shown = await print('serve', '--tls-cert', 'n1.pem', '--tls-ca', 'ca.pem')
      expect([shown['tls.cert']?.value, shown['tls.key']?.value]).toEqual(['n1.pem', '(not shown)'])
      const { err } = await openTerminal().type(
        'copy',
        'rediss://127.0.0.1:1',
        'redis://127.0.0.1:2',
        `--from-cert=${key}`,
      )
      expect(err).toBe('error: cannot read a file: pass its path, not its content\n')
    },
  )

  test('flags override the environment, which overrides the file and the defaults, and each source is reported', async () => {
    writeFileSync(file, 'id: file\ndata: file\nlisten: 127.0.0.1:1\nshards: 3\nlog:\n  level: warn\n')
    vi.stubEnv('QUORATE_DATA', 'environment')
    vi.stubEnv('QUORATE_LISTEN', '127.0.0.1:2')
    const shown = await print('serve', '--config', file, '--listen', '127.0.0.1:3')
    expect(shown['listen']).toMatchObject({ value: '127.0.0.1:3', source: 'flag --listen' })
    expect(shown['data']).toMatchObject({ value: 'environment', source: 'environment QUORATE_DATA' })
    expect(shown['id']).toMatchObject({ value: 'file', source: `file ${file}:1` })
    expect(shown['shards']).toMatchObject({ value: 3, source: `file ${file}:4` })
    expect(shown['log.level']).toMatchObject({ value: 'warn', source: `file ${file}:6` })
    expect(shown['log.format']).toMatchObject({ value: 'auto', source: 'default' })
    expect(shown['http']).toMatchObject({ value: null, source: 'not set' })
  })

  test('a settings file gives the same values as the flags, including lists and mappings', async () => {
    writeFileSync(file, 'bootstrap:\n  n1: 127.0.0.1:1\n  n2: 127.0.0.1:2\ntuning:\n  segmentBytes: 70000\n')
    const shown = await print('serve', '--config', file)
    const nodes = [
      { name: 'n1', address: '127.0.0.1:1' },
      { name: 'n2', address: '127.0.0.1:2' },
    ]
    expect(shown['bootstrap']?.value).toEqual(nodes)
    expect(shown['tuning.segmentBytes']?.value).toBe(70_000)
    writeFileSync(file, 'bootstrap: n1=127.0.0.1:1,n2=127.0.0.1:2\n')
    expect((await print('serve', '--config', file))['bootstrap']?.value).toEqual(nodes)
    writeFileSync(file, 'join: ["127.0.0.1:1", "127.0.0.1:2"]\n')
    writeFileSync(file, 'labels:\n  zone: a\n  host: h7\n')
    expect((await print('serve', '--config', file))['labels']?.value).toEqual({ zone: 'a', host: 'h7' })
    writeFileSync(file, 'join: ["127.0.0.1:1", "127.0.0.1:2"]\n')
    vi.stubEnv('QUORATE_CONFIG', file)
    expect((await print())['join']?.value).toEqual(['127.0.0.1:1', '127.0.0.1:2'])
  })

  test('dev reads a settings file too, and an empty file sets nothing', async () => {
    writeFileSync(file, 'nodes: 5\nport: 9000\n')
    const shown = await print('dev', '--config', file, '--port', '9100')
    expect([shown['nodes']?.value, shown['port']?.value, shown['shards']?.value]).toEqual([5, 9100, null])
    writeFileSync(file, '# nothing\n')
    expect((await print('dev', '--config', file))['nodes']?.source).toBe('not set')
  })

  test('an environment variable turns a boolean setting on or off, and a non-boolean value is refused', async () => {
    vi.stubEnv('QUORATE_INSECURE_NETWORK', 'false')
    expect((await print('serve'))['insecureNetwork']?.value).toBe(false)
    vi.stubEnv('QUORATE_INSECURE_NETWORK', 'true')
    expect((await print('serve', '--listen', '10.0.0.1:7400'))['insecureNetwork']).toMatchObject({
      value: true,
      source: 'environment QUORATE_INSECURE_NETWORK',
    })
    vi.stubEnv('QUORATE_INSECURE_NETWORK', 'perhaps')
    expect(await refused('')).toMatch(/QUORATE_INSECURE_NETWORK: "perhaps" is neither true nor false/)
  })

  test('config print shows the settings as a table, YAML, JSON lines or names', async () => {
    const shown = async (...args: string[]) =>
      (await openTerminal().type('config', 'print', 'dev', ...args)).out
    expect(await shown()).toMatch(/^SETTING +VALUE +SOURCE\nnodes +3 +default of a new cluster\n/)
    expect(await shown('-o', 'yaml')).toMatch(/^- setting: nodes\n {2}value: null\n/)
    expect(await shown('-o', 'jsonl')).toMatch(/^\{"setting":"nodes",.*\}\n\{/)
    expect(await shown('-o', 'name')).toMatch(/^nodes\nshards\n/)
  })
})

describe('errors in a settings file', () => {
  test('an unknown key in a settings file is refused with its line number and a suggestion', async () => {
    expect(await refused('id: n1\nlistn: 127.0.0.1:1\n')).toBe(
      'error: FILE:2: unknown key listn\nhint: did you mean listen?\n',
    )
    expect(await refused('log:\n  # a comment\n  levle: warn\n')).toBe(
      'error: FILE:3: unknown key log.levle\nhint: did you mean log.level?\n',
    )
    expect(await refused('zzzzzzzzzzzzzz: 1\n')).toMatch(/hint: valid keys are id, data, listen, /)
    expect(await refused('__proto__:\n  id: n1\n')).toMatch(/unknown key __proto__/)
    expect(await refused('constructor: 1\n')).toMatch(/unknown key constructor/)
  })

  test('an invalid value in a settings file is refused with its line number', async () => {
    for (const [text, words] of [
      ['listen: 127.0.0.1\n', /FILE:1: listen: "127\.0\.0\.1" is not host:port/],
      ['id: n1\nshards: many\n', /FILE:2: shards: Expected an integer from 1 to 1024/],
      ['shards: 1025\n', /FILE:1: shards: Expected an integer/],
      ['insecureNetwork: perhaps\n', /FILE:1: insecureNetwork: "perhaps" is neither true nor false/],
      ['log: warn\n', /FILE:1: unknown key log\nhint: did you mean log.format or log.level\?/],
      ['log:\n  level: loud\n', /FILE:2: log\.level: Allowed choices are debug, info, /],
      ['data: “/srv/data”\n', /FILE:1: data: .* begins with a typographic quote/],
      ['data: [a, b]\n', /FILE:1: data: Expected a single value, got a list/],
      ['join: {n1: "127.0.0.1:1"}\n', /FILE:1: join: Expected a single value, got a mapping/],
      ['bootstrap: [n1]\n', /FILE:1: bootstrap: /],
      ['advertise: 0.0.0.0:7400\n', /FILE:1: advertise: .*wildcard address/],
      ['peerAdvertise: n1:0\n', /FILE:1: peerAdvertise: .*has port 0/],
      [
        'bootstrap: {n1: "127.0.0.1:1", n2: "127.0.0.1:1"}\n',
        /FILE:1: bootstrap: Node addresses must be unique/,
      ],
      ['- id\n', /FILE:1: expected a mapping of settings/],
      ['id:n1\n', /FILE:1: expected a mapping of settings\nhint: .*a colon, a space/],
    ] as const)
      expect(await refused(text), text).toMatch(words)
  })

  test('a settings file is refused unless it is exactly one valid YAML document', async () => {
    expect(await refused('id:\u00A0n1\ndata: x\n')).toMatch(
      /FILE:1: not YAML: .*\nhint: the file contains non-breaking/,
    )
    expect(await refused('id: n1\n  data: [\n')).toMatch(/FILE:\d: not YAML: /)
    expect(await refused('id: n1\nid: n2\n')).toMatch(/FILE:2: not YAML: .*unique/)
    expect(await refused('id: n1\n---\nid: n2\n')).toMatch(/not YAML: .*multiple documents/)
    const bomb = `a: &a [x,x,x,x,x,x,x,x,x,x]\n${'bcdefghi'.replaceAll(/./g, (key) => {
      const before = String.fromCodePoint((key.codePointAt(0) ?? 0) - 1)
      return `${key}: &${key} [${Array.from({ length: 10 }, () => `*${before}`).join(',')}]\n`
    })}`
    expect(await refused(bomb)).toMatch(/error: .*alias/i)
  })

  test('a settings file is refused if it is missing, is a directory, or exceeds 1 MiB', async () => {
    const type = (name: string) => openTerminal().type('config', 'print', 'serve', '--config', name)
    expect(await type(path.join(directory, 'none.yaml'))).toMatchObject({
      code: 2,
      err: expect.stringMatching(/cannot read the settings in .*none\.yaml: ENOENT/) as string,
    })
    expect((await type(directory)).err).toMatch(/EISDIR/)
    expect(await refused(`# ${'x'.repeat(1_100_000)}\n`)).toMatch(/larger than 1048576 bytes/)
  })
})

describe('the format of a settings file', () => {
  const settings = [
    '# für n1',
    'id: 007',
    'data: /srv/données',
    'max-bytes: 4GiB',
    'log:',
    '  level: warn',
    '',
  ]
  const values = async (bytes: string | Uint8Array) => {
    writeFileSync(file, bytes)
    const shown = await print('serve', '--config', file)
    return ['id', 'data', 'maxBytes', 'log.level'].map((name) => shown[name]?.value)
  }
  const meant = ['007', '/srv/données', 4 * 2 ** 30, 'warn']

  test('a settings file may be UTF-8, or UTF-16 with a byte-order mark, and with LF or CRLF', async () => {
    for (const end of ['\n', '\r\n']) {
      const text = settings.join(end)
      const little = Buffer.from(text, 'utf16le')
      const big = Buffer.from(little).swap16()
      expect(await values(text)).toEqual(meant)
      expect(await values(`\uFEFF${text}`)).toEqual(meant)
      expect(await values(Buffer.concat([Buffer.of(0xff, 0xfe), little]))).toEqual(meant)
      expect(await values(Buffer.concat([Buffer.of(0xfe, 0xff), big]))).toEqual(meant)
    }
  })

  test('a settings file in UTF-16 without a byte-order mark is refused with that cause', async () => {
    const little = Buffer.from(settings.join('\n'), 'utf16le')
    for (const bytes of [little, Buffer.from(little).swap16()]) {
      writeFileSync(file, bytes)
      const { code, err } = await openTerminal().type('config', 'print', 'serve', '--config', file)
      expect([code, err]).toEqual([2, expect.stringContaining('UTF-16 without a byte-order mark')])
    }
  })

  test('Latin-1 characters are refused in a setting, but accepted in a comment', async () => {
    writeFileSync(file, Buffer.from('# für n1\nid: n1\n', 'latin1'))
    expect((await print('serve', '--config', file))['id']?.value).toBe('n1')
    writeFileSync(file, Buffer.from(settings.join('\n'), 'latin1'))
    const { code, err } = await openTerminal().type('config', 'print', 'serve', '--config', file)
    expect([code, err]).toEqual([2, expect.stringMatching(/q\.yaml:3: data: .*Save the file as UTF-8/)])
  })

  test('a setting name may use any letter case and separator, but may appear only once', async () => {
    for (const name of ['maxBytes', 'max-bytes', 'max_bytes', 'MAX_BYTES', 'MaxBytes', 'Max Bytes']) {
      writeFileSync(file, `id: n1\n${name}: 1GiB\n`)
      const source = `file ${file}:2`
      expect((await print('serve', '--config', file))['maxBytes'], name).toMatchObject({
        value: 2 ** 30,
        source,
      })
    }
    for (const text of ['log.level: WARN', 'log-level: warn', 'LOG_LEVEL: Warn', 'Log: { Level: warn }'])
      expect((await values(text))[3], text).toBe('warn')
    expect(await refused('maxBytes: 1GiB\nmax-bytes: 2GiB\n')).toBe(
      'error: FILE:2: maxBytes is set twice, first on line 1\n',
    )
  })

  test('a text setting keeps its spelling even if YAML would read it as a number or boolean', async () => {
    for (const id of ['007', '1.10', '1e3', '0x1f', 'true', '12345678901234567890'])
      expect((await values(`id: ${id}\n`))[0]).toBe(id)
    const nodes = ['010', '9', '1.10'].map((name, index) => ({ name, address: `127.0.0.1:${index + 1}` }))
    const list = nodes.map(({ name, address }) => `${name}: 127.0.0.1:${address.at(-1)}`)
    for (const text of [`bootstrap: {${list.join(', ')}}`, `bootstrap:\n  - ${list.join('\n  - ')}\n`]) {
      writeFileSync(file, text)
      expect((await print('serve', '--config', file))['bootstrap']?.value).toEqual(nodes)
    }
    expect((await values('maxBytes: 1e9\n'))[2]).toBe(1_000_000_000)
  })

  test('an empty value in a settings file leaves the setting unset', async () => {
    for (const text of [
      '',
      '\n\n',
      '\uFEFF',
      '---\n',
      '{}',
      'id:\n',
      'id: ""\nmaxBytes: ~\n',
      'log:\n',
      'join: []\n',
    ])
      expect(await values(text), text).toEqual([null, null, null, 'info'])
    expect((await print('serve', '--config', file, '--join', '127.0.0.1:1'))['join']?.value).toHaveLength(1)
  })
})

describe('environment variables', () => {
  test('an empty environment variable sets nothing, and quotes and line endings are stripped from values', async () => {
    writeFileSync(file, 'data: file\ninsecureNetwork: true\n')
    for (const name of [
      'ID',
      'DATA',
      'JOIN',
      'BOOTSTRAP',
      'SHARDS',
      'INSECURE_NETWORK',
      'LOG_LEVEL',
      'OUTPUT',
    ])
      vi.stubEnv(`QUORATE_${name}`, name === 'JOIN' ? '""' : '')
    const shown = await print('serve', '--config', file)
    expect(Object.values(shown).filter(({ source }) => source.startsWith('environment'))).toEqual([])
    expect([shown['data']?.value, shown['insecureNetwork']?.value]).toEqual(['file', true])
    vi.stubEnv('QUORATE_DATA', '/srv/data\r')
    vi.stubEnv('QUORATE_ID', '"n1"')
    vi.stubEnv('QUORATE_INSECURE_NETWORK', 'False')
    const tidy = await print('serve', '--config', file)
    expect(['data', 'id', 'insecureNetwork'].map((name) => tidy[name]?.value)).toEqual([
      '/srv/data',
      'n1',
      false,
    ])
  })

  test('the QUORATE_PORT that a Kubernetes service sets is ignored, and dev warns about it once', async () => {
    const address = 'tcp://10.0.0.1:7400'
    const links = { QUORATE_PORT: address, QUORATE_PORT_7400_TCP: address, QUORATE_SERVICE_HOST: '10.0.0.1' }
    const set = () => {
      for (const [name, value] of Object.entries(links)) vi.stubEnv(name, value)
    }
    set()
    const { code, out, err } = await openTerminal().type('config', 'print', 'dev')
    expect([code, err.match(/QUORATE_PORT/g)?.length, err.trimEnd().split('\n').length]).toEqual([0, 1, 1])
    expect(out).toMatch(/^port +7400 +default/m)
    set()
    await print('serve')
    vi.stubEnv('QUORATE_PORT', 'tcp')
    expect((await openTerminal().type('config', 'print', 'dev')).code).toBe(2)
  })
})

describe('contradictory settings', () => {
  test('contradictory settings are refused, whether they come from flags or from the file', async () => {
    expect(await refused('bootstrap: {n1: "127.0.0.1:1"}\n', '--join', '127.0.0.1:2')).toMatch(
      /--bootstrap \(file FILE:1\) and --join \(flag --join\) contradict each other/,
    )
    expect(await refused('id: zz\npeerListen: 127.0.0.1:1\nbootstrap: {n1: "127.0.0.1:1"}\n')).toMatch(
      /lists 127\.0\.0\.1:1 as n1, but --id is zz/,
    )
    expect(await refused('listen: 127.0.0.1:1\nhttp: 127.0.0.1:1\n')).toMatch(/--listen and --http are both/)
    expect(await refused('advertise: a:1\n', '--peer-advertise', 'A:1')).toMatch(
      /--advertise and --peer-advertise are both a:1/,
    )
    expect(await refused('id: zz\npeerAdvertise: n1:1\nbootstrap: {n1: "n1:1"}\n')).toMatch(
      /lists n1:1 as n1, but --id is zz/,
    )
  })

  test('an incomplete set of TLS settings is refused, but QUORATE_TLS_CA alone is accepted', async () => {
    for (const [given, missing] of [
      ['cert: a, ca: b', 'key'],
      ['cert: a, key: b', 'ca'],
      ['ca: a', 'cert'],
      ['optional: true', 'cert'],
      ['peerCert: a, peerKey: b, peerCa: c', 'cert'],
      ['cert: a, key: b, ca: c, peerCert: d, peerCa: e', 'peer-key'],
    ])
      expect(await refused(`tls: {${given}}\n`), given).toContain(`needs --tls-${missing} as well`)
    writeFileSync(file, 'tls: {cert: a, key: b, peerCert: c, peerKey: d, peerCa: e, optional: true}\n')
    await print('serve', '--config', file)
    vi.stubEnv('QUORATE_TLS_CA', 'ca.pem')
    await print('serve')
  })

  test('a non-loopback client, peer or HTTP address needs --insecure-network', async () => {
    for (const key of ['listen', 'peerListen', 'http'])
      for (const host of ['0.0.0.0', '10.0.0.1', 'example.org', '[::]', '128.0.0.1'])
        expect(await refused(`${key}: "${host}:7400"\n`), host).toMatch(
          /is not a loopback address[^]*hint: .*--insecure-network/,
        )
    writeFileSync(
      file,
      'listen: 10.0.0.1:1\npeerListen: 10.0.0.1:2\nhttp: 0.0.0.0:3\ninsecureNetwork: true\n',
    )
    await print('serve', '--config', file)
    for (const host of ['localhost', '127.0.0.1', '127.3.2.1', '[::1]'])
      await print('serve', '--listen', `${host}:1`)
  })
})

test('an empty --data path is refused', async () => {
  for (const args of [
    ['dev', '--data', ''],
    ['serve', '--id', 'n1', '--data', ' '],
  ])
    expect(await openTerminal().type(...args)).toMatchObject({
      code: 2,
      err: expect.stringMatching(/path must not be empty/) as string,
    })
})

test('a settings error is printed in the requested output format', async () => {
  writeFileSync(file, 'listn: 127.0.0.1:1\n')
  const { code, err } = await openTerminal().type('config', 'print', '--config', file, '-o', 'json')
  expect([code, JSON.parse(err)]).toEqual([
    2,
    {
      code: 'USAGE',
      outcome: 'not-done',
      message: `${file}:1: unknown key listn`,
      hint: 'did you mean listen?',
    },
  ])
})

test('serve says which required settings are missing, and where they can be given', async () => {
  writeFileSync(file, 'id: n1\ndata: somewhere\n')
  const { code, err } = await openTerminal().type('serve', '--config', file)
  expect(code).toBe(2)
  expect(err).toMatch(/error: --listen, --peer-listen are missing\nhint: .*QUORATE_LISTEN/)
})

test('the example file and the example flags in docs/operations/settings.md give the same settings', async () => {
  const page = readFileSync(
    path.resolve(import.meta.dirname, '../../../../docs/operations/settings.md'),
    'utf8',
  )
  writeFileSync(file, /```yaml\n([^]*?)```/.exec(page)?.[1] ?? '')
  const fromFile = await print('serve', '--config', file)
  const flags = /\nquorate serve (--id [^]*?)\n```/.exec(page)?.[1] ?? ''
  const words = flags
    .replaceAll(/[[\]\\]/g, ' ')
    .trim()
    .split(/\s+/)
  const fromFlags = await print('serve', ...words)
  for (const name of ['id', 'data', 'listen', 'peerListen', 'bootstrap', 'insecureNetwork'])
    expect(fromFile[name]?.value, name).toEqual(fromFlags[name]?.value)
  expect(fromFile['log.level']?.value).toBe('warn')
})
