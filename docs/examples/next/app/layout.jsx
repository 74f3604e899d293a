// Without an icon, browsers would request the topic `favicon.ico`.
export const metadata = { title: 'Headlines', icons: 'data:,' }

export default function Layout({ children }) {
  return (
    <html lang="en">
      <body>{children}</body>
    </html>
  )
}
