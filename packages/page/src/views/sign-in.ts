// Prompts for a token if the cluster requires one.
import { useState } from 'preact/hooks'
import { html, type Markup } from '../html.ts'

export interface SignInProps {
  readonly isWrong: boolean
  readonly onToken: (token: string) => void
}

export function SignIn({ isWrong, onToken }: SignInProps): Markup {
  const [token, setToken] = useState('')
  const submit = (event: Event): void => {
    event.preventDefault()
    onToken(token.trim())
  }
  const take = ({ currentTarget }: { readonly currentTarget: HTMLInputElement }): void =>
    setToken(currentTarget.value)
  return html`<form onSubmit=${submit}>
    <p role="status">
      ${isWrong ? 'This token is invalid or has been revoked.' : 'This cluster requires a token.'}
    </p>
    <label
      >token <input type="password" autocomplete="off" autofocus required value=${token} onInput=${take}
    /></label>
    <button>show the cluster</button>
    <p>The token is kept until you close this tab. <code>quorate token create</code> creates one.</p>
  </form>`
}
