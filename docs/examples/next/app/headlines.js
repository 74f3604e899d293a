import { cacheLife, cacheTag } from 'next/cache'

export const urlOf = (topic) =>
  `http://127.0.0.1:${process.env.CMS_PORT ?? 4000}/${encodeURIComponent(topic)}`

export async function headlineOf(topic) {
  'use cache'
  cacheTag(`topic:${topic}`)
  cacheLife('days')
  const response = await fetch(urlOf(topic))
  return response.text()
}
