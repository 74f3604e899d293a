import { revalidateTag } from 'next/cache'
import { headlineOf, urlOf } from '../headlines.js'

export const generateStaticParams = () => [{ topic: 'news' }]

export default async function Topic({ params }) {
  const { topic } = await params

  async function publish(form) {
    'use server'
    await fetch(urlOf(topic), { method: 'PUT', body: form.get('headline') })
    revalidateTag(`topic:${topic}`, { expire: 0 })
  }

  return (
    <form action={publish}>
      <h1>{await headlineOf(topic)}</h1>
      <input name="headline" aria-label="New headline" />
      <button>Publish</button>
    </form>
  )
}
