// Prompts for a token if the cluster requires one.
import { useState } from 'preact/hooks'
import { html, type Markup } from '../html.ts'
import { parseToken } from '../token.ts'
import { literal } from './parts.ts'

export interface SignInProps {
  readonly isWrong: boolean
  readonly onToken: (token: string) => void
}

export function SignIn({ isWrong, onToken }: SignInProps): Markup {
  const [token, setToken] = useState('')
  const [problem, setProblem] = useState<string | null>(null)
  const refusal = problem ?? (isWrong ? 'This token is invalid or has been revoked.' : null)
  const submit = (event: Event): void => {
    event.preventDefault()
    const parsed = parseToken(token)
    setProblem('problem' in parsed ? parsed.problem : null)
    if ('token' in parsed) onToken(parsed.token)
  }
  const take = ({ currentTarget }: { readonly currentTarget: HTMLInputElement }): void =>
    setToken(currentTarget.value)
  return html`<main class="sign-in">
    <form class="panel" onSubmit=${submit}>
      <h1 class="brand"><img src="page/icon.svg" alt="" />Quorate</h1>
      <p role="status" class=${refusal === null ? '' : 'banner'}>
        ${literal(refusal ?? 'This cluster requires a token.')}
      </p>
      <input
        type="password"
        aria-label="Token"
        placeholder="Token"
        autocomplete="off"
        autofocus
        required
        value=${token}
        onInput=${take}
      />
      <button class="primary">Sign in</button>
      <p class="note">${'The token is kept until you close this tab. "quorate token create" creates one.'}</p>
    </form>
  </main>`
}
