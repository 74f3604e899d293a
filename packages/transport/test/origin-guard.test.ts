import { describe, expect, test } from 'vitest'
import { OriginGuard, parseOrigin } from '../src/index.ts'

describe('parseOrigin', () => {
  test.each([
    ['https://app.example.com', 'https://app.example.com'],
    ['HTTPS://App.Example.COM:443/', 'https://app.example.com'],
    ['http://localhost:3000/', 'http://localhost:3000'],
    ['http://localhost:80', 'http://localhost'],
    ['http://[0:0::1]:8080', 'http://[::1]:8080'],
    ['https://bücher.example', 'https://xn--bcher-kva.example'],
    ['chrome-extension://aBcDef', 'chrome-extension://abcdef'],
    ['capacitor://localhost', 'capacitor://localhost'],
  ])('the origin %s is normalized to %s', (typed, origin) => expect(parseOrigin(typed)).toBe(origin))

  test.each([
    'null',
    '*',
    '',
    'localhost:3000',
    'app.example.com',
    'https://*.example.com',
    'https://example.com/app',
    'https://ada@example.com',
    'https://a.example,https://b.example',
    'ws://localhost:7400',
    'file:///home/ada/page.html',
    'file://',
  ])('"%s" is refused as an origin', (typed) => expect(() => parseOrigin(typed)).toThrow(RangeError))
})

describe('the origin guard', () => {
  test('the guard admits requests without an origin and pages of allowed origins, and refuses all other pages', () => {
    const guard = new OriginGuard(['http://LOCALHOST:3000/'], () => undefined)
    expect(guard.refusalOf({})).toBe(null)
    expect(guard.refusalOf({ origin: 'http://localhost:3000' })).toBe(null)
    for (const origin of [
      'http://localhost',
      'https://localhost:3000',
      'http://localhost:3000.evil',
      'null',
      '',
    ])
      expect(guard.refusalOf({ origin }), origin).toContain('--allow-origin')
    expect(guard.refusalOf({ 'sec-websocket-origin': 'http://evil' })).toContain('http://evil')
  })

  test('the guard reports each refused origin once, in printable characters, and at most 100 origins in all', () => {
    const reported: string[] = []
    const guard = new OriginGuard([], (origin) => reported.push(origin))
    for (let round = 0; round < 3; round += 1) guard.refusalOf({ origin: 'http://evil\u009B31m' })
    expect(reported).toEqual(['http://evil?31m'])
    for (let page = 0; page < 10_000; page += 1) guard.refusalOf({ origin: `http://${page}.evil` })
    expect(reported).toHaveLength(100)
  })
})
