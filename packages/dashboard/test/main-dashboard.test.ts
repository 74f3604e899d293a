// @vitest-environment happy-dom
// Runs the page's entry point, which passes the props to the sign-in form and to the frame.
import { act } from 'preact/test-utils'
import { expect, onTestFinished, test } from 'vitest'
import { element, flaws, serve, texts, until } from './support/browser.ts'
import { well } from './support/scenes.ts'

async function signIn(token: string): Promise<void> {
  await act(() => {
    Object.assign(element('[aria-label=Token]'), { value: token }).dispatchEvent(new Event('input'))
  })
  element('form').dispatchEvent(new Event('submit'))
}

test('the page asks for a token, reports a wrong one, and shows the overview once one is accepted', async () => {
  const answers: Record<string, unknown> = { picture: new Response('', { status: 401 }), events: [] }
  serve(answers)
  // A hidden page stops polling.
  onTestFinished(() => {
    Object.defineProperty(document, 'hidden', { value: true, configurable: true })
    document.dispatchEvent(new Event('visibilitychange'))
  })
  await import('../src/main-dashboard.ts')
  await until(() => expect(texts('[role=status]')).toEqual(['This cluster requires a token.']))
  await signIn('wrong')
  await until(() => expect(texts('[role=status]')).toEqual(['This token is invalid or has been revoked.']))
  expect(flaws()).toEqual([])

  // No second poll may be in flight when the test ends.
  answers['picture'] = { ...well, askAgainMs: 3_600_000 }
  await signIn('right')
  await until(() => expect(document.querySelectorAll('.plot canvas')).toHaveLength(6))
  expect(texts('.tile .value')).toEqual(['12,000', '82 MiB', '75 %', '850', '2 ms', '17'])
  expect([document.title, sessionStorage.getItem('quorate-token')]).toEqual(['Overview · Quorate', 'right'])
  expect(flaws()).toEqual([])
})
